import { SwarmError, formatHostPort, hostOf, type Clock } from '@skep/kernel';
import type { Node } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import type { ImageSource, RpcRequest, RpcResponse } from '@skep/wire';

import type { RpcContext } from '../transport/rpc-server.ts';
import { SOURCES_MAX, findImage, type Finding } from './find-image.ts';
import { isReady, readyCopies, type Copy, type ImageBook } from './image-book.ts';
import { copiesFor, platformName } from './image-meaning.ts';
import { fullTag, readImageName, type ImageName } from './image-name.ts';
import { ambiguousImage, nameImage } from './name-image.ts';
import { isNeeded, isPinnedLocally, neededImages } from './needed-images.ts';
import { RegistryTurns } from './registry-turns.ts';
import { spareImages } from './spare-images.ts';

/** The retry delay for a node that must wait. */
const WAIT_MS = 1_000;

export interface ImagePorts {
  readonly clock: Clock;
  readonly book: ImageBook;
  /** Returns a number in the range [0, 1). */
  readonly random: () => number;
  view<T>(fn: (tx: ReadTx) => T): T;
  /** Decodes a stored stack revision. */
  readCopy(packed: string): string;
}

/** The state of a connection on which a node searches for an image. */
interface ImageLine {
  readonly id: number;
  readonly nodeId: string;
  /** The image, as the key of its registry pull lease. */
  key?: string | undefined;
  /** The transfer from another node that is in progress. */
  fetching?: { readonly manifest: string; readonly nodeId: string } | undefined;
}

/** Serves the image RPCs of nodes from the image index and the store. */
export class ImageService {
  readonly #ports: ImagePorts;
  readonly #turns = new RegistryTurns();
  readonly #lines = new Map<number, ImageLine>();

  constructor(ports: ImagePorts) {
    this.#ports = ports;
    ports.book.onReport.add((nodeId) => {
      this.#told(nodeId);
    });
  }

  /** @throws SwarmError `permission_denied`, `not_found`, `failed_precondition` for an ambiguous name. */
  find(request: RpcRequest<'findImage'>, context: RpcContext): RpcResponse<'findImage'> {
    return this.#viewAs(context.nodeId, (tx, node) =>
      this.#find(tx, { line: this.#lineOf(context), node }, request),
    );
  }

  resolve({ image }: RpcRequest<'resolveImage'>, nodeId: string): RpcResponse<'resolveImage'> {
    return this.#viewAs(nodeId, (tx) => this.#name(tx, image));
  }

  spare(request: RpcRequest<'spareImages'>, nodeId: string): RpcResponse<'spareImages'> {
    return this.#viewAs(nodeId, (tx, node) => this.#spare(tx, node, request));
  }

  #viewAs<T>(nodeId: string, fn: (tx: ReadTx, node: Node) => T): T {
    return this.#ports.view((tx) => {
      const node = tx.get('node', nodeId);
      if (node === undefined) {
        throw new SwarmError('permission_denied', 'this node was removed from the cluster');
      }
      return fn(tx, node);
    });
  }

  #lineOf({ nodeId, channel }: RpcContext): ImageLine {
    const { id } = channel;
    let line = this.#lines.get(id);
    if (line === undefined) {
      line = { id, nodeId };
      this.#lines.set(id, line);
      channel.onClose(() => {
        this.#lines.delete(id);
        this.#turns.end(id, this.#held, this.#nowMs());
      });
    }
    return line;
  }

  #find(
    tx: ReadTx,
    { line, node }: { readonly line: ImageLine; readonly node: Node },
    { image, failedNodes, hasRegistryFailed }: RpcRequest<'findImage'>,
  ): RpcResponse<'findImage'> {
    const nowMs = this.#nowMs();
    const name = readImageName(image);
    const { os = 'linux', architecture } = node.description?.platform ?? {};
    const platform = platformName(os, architecture);
    const key = `${platform} ${name.digest ?? fullTag(name)}`;
    this.#begin(line, key);
    if (hasRegistryFailed) {
      this.#turns.fail(key, line.id, nowMs);
    }
    const copies = copiesFor(platform, name, readyCopies(tx, this.#ports.book, name));
    const finding = findImage({
      name,
      nodeId: node.id,
      lineId: line.id,
      hasRegistryFailed,
      copies,
      givers: this.#givers(copies, [...failedNodes, node.id]),
      isComplete: this.#ports.book.isComplete(nowMs),
      turn: this.#turns.of(key, nowMs),
      random: this.#ports.random(),
    });
    return this.#tell(tx, finding, { line, key, name, copies });
  }

  #tell(
    tx: ReadTx,
    finding: Finding,
    {
      line,
      key,
      name,
      copies,
    }: {
      readonly line: ImageLine;
      readonly key: string;
      readonly name: ImageName;
      readonly copies: readonly Copy[];
    },
  ): RpcResponse<'findImage'> {
    const { nodeId } = line;
    switch (finding.do) {
      case 'wait':
        return { t: 'wait', afterMs: WAIT_MS };
      case 'askRegistry':
        if (finding.isForAll) {
          const before = copies.find((copy) => copy.nodeId === nodeId)?.image.manifest;
          this.#turns.begin(key, { nodeId, lineId: line.id, before }, this.#nowMs());
        }
        return { t: 'registry' };
      case 'fetch': {
        const { manifest, nodeIds } = finding;
        const sources = [...nodeIds, ...this.#getting(manifest, [nodeId, ...nodeIds])].slice(0, SOURCES_MAX);
        line.fetching = { manifest, nodeId: nodeIds[0] ?? '' };
        return { t: 'nodes', manifest, sources: sources.map((id) => this.#sourceOf(tx, id)) };
      }
      case 'refuse':
        throw ambiguousImage(name, finding.namesakes, (id) => nodeTitle(tx, id));
      case 'giveUp':
        throw new SwarmError(
          'not_found',
          `image ${name.text} is no longer on any node and cannot be pulled from its registry`,
          { details: { reason: 'image.gone', params: { ref: name.text } } },
        );
    }
  }

  /** A connection searches for one image at a time, so a new key releases its lease. */
  #begin(line: ImageLine, key: string): void {
    if (line.key !== key) {
      this.#turns.end(line.id, this.#held, this.#nowMs());
    }
    line.key = key;
    line.fetching = undefined;
  }

  /** Returns the nodes that can serve one of the copies, with their current number of uploads. */
  #givers(copies: readonly Copy[], except: readonly string[]): ReadonlyMap<string, number> {
    const excepted = new Set(except);
    const givers = new Map<string, number>();
    for (const { nodeId } of copies) {
      if (!excepted.has(nodeId) && this.#ports.book.portOf(nodeId) !== undefined) {
        givers.set(nodeId, 0);
      }
    }
    for (const { fetching } of this.#lines.values()) {
      const load = givers.get(fetching?.nodeId ?? '');
      if (fetching !== undefined && load !== undefined) {
        givers.set(fetching.nodeId, load + 1);
      }
    }
    return givers;
  }

  /** Returns the other nodes that are downloading an image. They can serve the layers that they already have. */
  #getting(manifest: string, except: readonly string[]): readonly string[] {
    const getting = [...this.#lines.values()]
      .filter((line) => line.fetching?.manifest === manifest)
      .map((line) => line.nodeId);
    return [...new Set(getting)].filter(
      (id) => !except.includes(id) && this.#ports.book.portOf(id) !== undefined,
    );
  }

  #sourceOf(tx: ReadTx, nodeId: string): ImageSource {
    const host = hostOf(tx.get('node', nodeId)?.status.addr ?? '');
    return { nodeId, addr: formatHostPort(host, this.#ports.book.portOf(nodeId) ?? 0) };
  }

  #name(tx: ReadTx, image: string): RpcResponse<'resolveImage'> {
    const { book } = this.#ports;
    const name = readImageName(image);
    if (name.digest === undefined && !book.isComplete(this.#nowMs())) {
      return { t: 'wait', afterMs: WAIT_MS };
    }
    const manifest = nameImage(name, readyCopies(tx, book, name), (id) => nodeTitle(tx, id));
    return { t: 'named', manifest };
  }

  #spare(
    tx: ReadTx,
    node: Node,
    { images, isRequested }: RpcRequest<'spareImages'>,
  ): RpcResponse<'spareImages'> {
    const { book } = this.#ports;
    const asked = new Set(images);
    const needs = neededImages(tx, (packed) => this.#ports.readCopy(packed));
    const candidates = book
      .imagesOf(node.id)
      .filter(({ id }) => asked.has(id))
      .map((image) => {
        const holders = book.copiesBy(image.manifest).map(({ nodeId }) => nodeId);
        return {
          image,
          holders: holders.filter((nodeId) => isReady(tx, nodeId)),
          isPinnedLocally: isPinnedLocally(needs, image),
        };
      });
    const spare = spareImages(node.id, candidates, (image) => isNeeded(needs, image), isRequested);
    return { t: 'spare', images: [...spare] };
  }

  #told(nodeId: string): void {
    this.#turns.told(nodeId, this.#held, this.#nowMs());
    for (const line of this.#lines.values()) {
      const manifest = line.nodeId === nodeId ? line.fetching?.manifest : undefined;
      if (manifest !== undefined && this.#holds(nodeId, manifest) !== undefined) {
        line.fetching = undefined;
      }
    }
  }

  /** Returns the manifest that a node has for a lease key. */
  readonly #held = (key: string, nodeId: string): string | undefined =>
    this.#holds(nodeId, key.slice(key.indexOf(' ') + 1));

  #holds(nodeId: string, key: string): string | undefined {
    return this.#ports.book.copiesBy(key).find((copy) => copy.nodeId === nodeId)?.image.manifest;
  }

  #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }
}
