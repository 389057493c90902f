import { SwarmError, backoffMs, formatHostPort, hostOf, type Clock } from '@skep/kernel';
import type { Node } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import type { ImageSource, NodeImage, RpcRequest, RpcResponse } from '@skep/wire';

import type { RpcContext } from '../../transport/rpc-server.ts';
import { SOURCES_MAX, findImage, type PullDecision, type Relay } from './find-image.ts';
import { isReady, readyCopies, type Copy, type ImageIndex } from './image-index.ts';
import { fullTag, parseImageName, type ImageName } from './image-name.ts';
import { isNeeded, isPinned, isSuperseded, neededImages } from './needed-images.ts';
import { ambiguousImage, manifestToPin } from './pin-image.ts';
import { PullLeases } from './pull-leases.ts';
import { spareImages } from './spare-images.ts';
import { copiesFor, platformName } from './tag-resolution.ts';

/** The retry delay for a node that must wait. */
const WAIT_MS = 1_000;
/** A node that waits for another node's pull retries sooner at first: most pulls only confirm a tag. */
const PULL_WAIT = { baseMs: 100, maxMs: WAIT_MS };

export interface ImagePorts {
  readonly clock: Clock;
  readonly index: ImageIndex;
  /** Returns a number in the range [0, 1). */
  readonly random: () => number;
  view<T>(fn: (tx: ReadTx) => T): T;
  /** Decodes a stored stack revision. */
  readCopy(packed: string): string;
}

/** The state of a connection on which a node searches for an image. */
interface ImageConnection {
  readonly id: number;
  readonly nodeId: string;
  /** The number of `wait` responses so far. */
  waits: number;
  /** The image, as the key of its registry pull lease. */
  key?: string | undefined;
  /** The transfer from another node that is in progress. */
  fetching?: Download | undefined;
  canRelay?: boolean;
}

interface Download {
  readonly manifest: string;
  /** The preferred source. */
  readonly nodeId: string;
  /** One more than that of a source that is a relay. */
  readonly chainLength: number;
  readonly sinceMs: number;
}

/** Serves the image RPCs of nodes from the image index and the store. */
export class ImageService {
  readonly #ports: ImagePorts;
  readonly #leases = new PullLeases();
  readonly #mentions = new WeakMap<object, string>();
  readonly #connections = new Map<number, ImageConnection>();

  constructor(ports: ImagePorts) {
    this.#ports = ports;
    ports.index.onReport.add((nodeId) => {
      this.#onReport(nodeId);
    });
  }

  /** @throws SwarmError `permission_denied`, `not_found`, `failed_precondition` for an ambiguous name. */
  find(request: RpcRequest<'findImage'>, context: RpcContext): RpcResponse<'findImage'> {
    return this.#viewAs(context.nodeId, (tx, node) =>
      this.#find(tx, { connection: this.#connectionOf(context), node }, request),
    );
  }

  resolve({ image }: RpcRequest<'resolveImage'>, nodeId: string): RpcResponse<'resolveImage'> {
    return this.#viewAs(nodeId, (tx) => this.#resolve(tx, image));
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

  #connectionOf({ nodeId, channel }: RpcContext): ImageConnection {
    const { id } = channel;
    let connection = this.#connections.get(id);
    if (connection === undefined) {
      connection = { id, nodeId, waits: 0 };
      this.#connections.set(id, connection);
      channel.onClose(() => {
        this.#connections.delete(id);
        this.#leases.release(id, this.#manifestForLease, this.#nowMs());
      });
    }
    return connection;
  }

  #find(
    tx: ReadTx,
    { connection, node }: { readonly connection: ImageConnection; readonly node: Node },
    { image, failedNodes, hasRegistryFailed, canRelay = false }: RpcRequest<'findImage'>,
  ): RpcResponse<'findImage'> {
    const nowMs = this.#nowMs();
    const name = parseImageName(image);
    const { os = 'linux', architecture } = node.description?.platform ?? {};
    const platform = platformName(os, architecture);
    const key = `${platform} ${name.digest ?? fullTag(name)}`;
    this.#selectImage(connection, key);
    connection.canRelay = canRelay;
    if (hasRegistryFailed) {
      this.#leases.fail(key, connection.id, nowMs);
    }
    const copies = copiesFor(platform, name, readyCopies(tx, this.#ports.index, name));
    const decision = findImage({
      name,
      nodeId: node.id,
      connectionId: connection.id,
      hasRegistryFailed,
      copies,
      uploads: this.#uploadCounts(copies, [...failedNodes, node.id]),
      relays: canRelay ? this.#relays([...failedNodes, node.id], nowMs) : [],
      isComplete: this.#ports.index.isComplete(nowMs),
      lease: this.#leases.get(key, nowMs),
      random: this.#ports.random(),
    });
    return this.#toResponse(tx, decision, { connection, key, name, copies });
  }

  #toResponse(
    tx: ReadTx,
    decision: PullDecision,
    {
      connection,
      key,
      name,
      copies,
    }: {
      readonly connection: ImageConnection;
      readonly key: string;
      readonly name: ImageName;
      readonly copies: readonly Copy[];
    },
  ): RpcResponse<'findImage'> {
    const { nodeId } = connection;
    switch (decision.do) {
      case 'wait':
        connection.waits += 1;
        return { t: 'wait', afterMs: backoffMs(connection.waits - 1, PULL_WAIT) };
      case 'pullFromRegistry':
        if (decision.isForAll) {
          const before = copies.find((copy) => copy.nodeId === nodeId)?.image.manifest;
          this.#leases.acquire(key, { nodeId, connectionId: connection.id, before }, this.#nowMs());
        }
        return { t: 'registry' };
      case 'fetch': {
        const { manifest, nodeIds, relay } = decision;
        const chosen = relay === undefined ? nodeIds : [...nodeIds, relay.nodeId];
        const sources = [...chosen, ...this.#downloadingNodes(manifest, [nodeId, ...chosen])]
          .slice(0, SOURCES_MAX)
          .map((id) => ({ ...this.#sourceOf(tx, id), ...(id === relay?.nodeId ? { isRelay: true } : {}) }));
        connection.fetching = {
          manifest,
          nodeId: relay?.nodeId ?? nodeIds[0] ?? '',
          chainLength: (relay?.chainLength ?? 0) + 1,
          sinceMs: this.#nowMs(),
        };
        return { t: 'nodes', manifest, sources };
      }
      case 'refuse':
        throw ambiguousImage(name, decision.namesakes, (id) => nodeTitle(tx, id));
      case 'giveUp':
        throw new SwarmError(
          'not_found',
          `image ${name.text} is no longer on any node and cannot be pulled from its registry`,
          { details: { reason: 'image.gone', params: { ref: name.text } } },
        );
    }
  }

  /** A connection searches for one image at a time, so a new key releases its lease. */
  #selectImage(connection: ImageConnection, key: string): void {
    if (connection.key !== key) {
      this.#leases.release(connection.id, this.#manifestForLease, this.#nowMs());
    }
    connection.key = key;
    connection.fetching = undefined;
  }

  /** Returns the nodes that can serve one of the copies, with their current number of uploads. */
  #uploadCounts(copies: readonly Copy[], except: readonly string[]): ReadonlyMap<string, number> {
    const excepted = new Set(except);
    const uploads = new Map<string, number>();
    for (const { nodeId } of copies) {
      if (!excepted.has(nodeId) && this.#ports.index.portOf(nodeId) !== undefined) {
        uploads.set(nodeId, 0);
      }
    }
    for (const { fetching } of this.#connections.values()) {
      const load = uploads.get(fetching?.nodeId ?? '');
      if (fetching !== undefined && load !== undefined) {
        uploads.set(fetching.nodeId, load + 1);
      }
    }
    return uploads;
  }

  /** Returns the ends of the relay chains. */
  #relays(except: readonly string[], nowMs: number): readonly Relay[] {
    const connections = [...this.#connections.values()];
    const uploading = new Set(
      connections.map(({ fetching }) => fetching && `${fetching.nodeId} ${fetching.manifest}`),
    );
    return connections.flatMap(({ nodeId, fetching, canRelay }) => {
      if (fetching === undefined || canRelay !== true || except.includes(nodeId)) {
        return [];
      }
      const { manifest, chainLength, sinceMs } = fetching;
      const isFree =
        !uploading.has(`${nodeId} ${manifest}`) && this.#ports.index.portOf(nodeId) !== undefined;
      return isFree ? [{ nodeId, manifest, chainLength, ageMs: nowMs - sinceMs }] : [];
    });
  }

  /** Returns the other nodes that are downloading an image. They can serve the layers that they already have. */
  #downloadingNodes(manifest: string, except: readonly string[]): readonly string[] {
    const downloading = [...this.#connections.values()]
      .filter((connection) => connection.fetching?.manifest === manifest)
      .map((connection) => connection.nodeId);
    return [...new Set(downloading)].filter(
      (id) => !except.includes(id) && this.#ports.index.portOf(id) !== undefined,
    );
  }

  #sourceOf(tx: ReadTx, nodeId: string): ImageSource {
    const host = hostOf(tx.get('node', nodeId)?.status.addr ?? '');
    return { nodeId, addr: formatHostPort(host, this.#ports.index.portOf(nodeId) ?? 0) };
  }

  #resolve(tx: ReadTx, image: string): RpcResponse<'resolveImage'> {
    const { index } = this.#ports;
    const name = parseImageName(image);
    if (name.digest === undefined && !index.isComplete(this.#nowMs())) {
      return { t: 'wait', afterMs: WAIT_MS };
    }
    const manifest = manifestToPin(name, readyCopies(tx, index, name), (id) => nodeTitle(tx, id));
    return { t: 'named', manifest };
  }

  #spare(
    tx: ReadTx,
    node: Node,
    { images, isRequested }: RpcRequest<'spareImages'>,
  ): RpcResponse<'spareImages'> {
    const { index } = this.#ports;
    const requested = new Set(images);
    const needs = neededImages(tx, (packed) => this.#ports.readCopy(packed), this.#mentions);
    const candidates = index
      .imagesOf(node.id)
      .filter(({ id }) => requested.has(id))
      .map((image) => ({
        image,
        copies: index.copiesBy(image.manifest).filter(({ nodeId }) => isReady(tx, nodeId)),
        isPinned: isPinned(needs, image),
      }));
    const spare = spareImages(node.id, candidates, (image) => isNeeded(needs, image), isRequested);
    const unneeded = candidates.filter((each) => !each.isPinned && !isNeeded(needs, each.image));
    const imagesBy = (key: string): NodeImage[] => index.copiesBy(key).map(({ image }) => image);
    return {
      t: 'spare',
      images: [...spare],
      unneeded: unneeded.map(({ image }) => image.id),
      superseded: unneeded
        .filter(({ image }) => isSuperseded(needs, image, imagesBy))
        .map(({ image }) => image.id),
    };
  }

  #onReport(nodeId: string): void {
    this.#leases.onReport(nodeId, this.#manifestForLease, this.#nowMs());
    for (const connection of this.#connections.values()) {
      const manifest = connection.nodeId === nodeId ? connection.fetching?.manifest : undefined;
      if (manifest !== undefined && this.#manifestOn(nodeId, manifest) !== undefined) {
        connection.fetching = undefined;
      }
    }
  }

  readonly #manifestForLease = (key: string, nodeId: string): string | undefined =>
    this.#manifestOn(nodeId, key.slice(key.indexOf(' ') + 1));

  #manifestOn(nodeId: string, key: string): string | undefined {
    return this.#ports.index.copiesBy(key).find((copy) => copy.nodeId === nodeId)?.image.manifest;
  }

  #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }
}
