import { SwarmError, defined, errorMessage, formatHostPort, hostOf, type Clock } from '@skep/kernel';
import type { Node } from '@skep/model';
import { nodeTitle } from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';
import {
  ImageQuestion,
  decodeFrame,
  encodeFrame,
  toWireError,
  type ImageAnswer,
  type ImageSource,
} from '@skep/wire';
import type { Logger } from 'pino';

import { notLeader } from '../not-leader.ts';
import type { Channel } from '../transport/channel.ts';
import { SOURCES_MAX, findImage, type Finding } from './find-image.ts';
import { isReady, readyCopies, type Copy, type ImageBook } from './image-book.ts';
import { ImageLines, type ImageLine } from './image-lines.ts';
import { copiesFor, platformName } from './image-meaning.ts';
import { fullTag, readImageName, type ImageName } from './image-name.ts';
import { ambiguousImage, nameImage } from './name-image.ts';
import { isNeeded, isPinnedLocally, neededImages } from './needed-images.ts';
import { RegistryTurns } from './registry-turns.ts';
import { spareImages } from './spare-images.ts';

/** A node that waits asks again after this. */
const WAIT_MS = 1_000;

export interface ImagePorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly book: ImageBook;
  /** From 0 up to 1. */
  readonly random: () => number;
  view<T>(fn: (tx: ReadTx) => T): T;
  isLeader(): boolean;
  leaderAddr(): string | undefined;
  /** The text of a stack's kept revision. */
  readCopy(packed: string): string;
}

type Question<T extends ImageQuestion['t']> = Extract<ImageQuestion, { t: T }>;

/** Answers the nodes' questions about images by what the book and the store say. */
export class ImageService {
  readonly #ports: ImagePorts;
  readonly #turns = new RegistryTurns();
  readonly #lines: ImageLines;

  constructor(ports: ImagePorts) {
    this.#ports = ports;
    this.#lines = new ImageLines({
      answer: (line, frame) => encodeFrame(this.#answerOrRefuse(line, frame)),
      ended: (line) => {
        this.#turns.end(line.id, this.#held, this.#nowMs());
      },
    });
    ports.book.onReport.add((nodeId) => {
      this.#told(nodeId);
    });
  }

  /** Takes a connection to `/images/place`. */
  accept(channel: Channel): void {
    this.#lines.accept(channel);
  }

  #answerOrRefuse(line: ImageLine, frame: Uint8Array): ImageAnswer {
    try {
      return this.answer(line, decodeFrame(ImageQuestion, frame));
    } catch (error) {
      this.#ports.log.debug({ nodeId: line.nodeId, err: errorMessage(error) }, 'rejected an image request');
      return { t: 'refused', error: toWireError(error) };
    }
  }

  /** @throws SwarmError `not_leader`, `permission_denied`, `failed_precondition` for a name of several images, `not_found`. */
  answer(line: ImageLine, question: ImageQuestion): ImageAnswer {
    if (!this.#ports.isLeader()) {
      throw notLeader(this.#ports.leaderAddr());
    }
    return this.#ports.view((tx) => {
      const node = tx.get('node', line.nodeId);
      if (node === undefined) {
        throw new SwarmError('permission_denied', 'this node was removed from the cluster');
      }
      switch (question.t) {
        case 'findImage':
          return this.#find(tx, { line, node }, question);
        case 'nameImage':
          return this.#name(tx, question);
        case 'spareImages':
          return this.#spare(tx, node, question);
      }
    });
  }

  #find(
    tx: ReadTx,
    { line, node }: { readonly line: ImageLine; readonly node: Node },
    { image, failedNodes, hasRegistryFailed }: Question<'findImage'>,
  ): ImageAnswer {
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
  ): ImageAnswer {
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

  /** A connection is about one image at a time. */
  #begin(line: ImageLine, key: string): void {
    if (line.key !== key) {
      this.#turns.end(line.id, this.#held, this.#nowMs());
    }
    line.key = key;
    line.fetching = undefined;
  }

  /** The nodes that can give one of the copies, and how many others each gives one to. */
  #givers(copies: readonly Copy[], except: readonly string[]): ReadonlyMap<string, number> {
    const excepted = new Set(except);
    const givers = new Map<string, number>();
    for (const { nodeId } of copies) {
      if (!excepted.has(nodeId) && this.#ports.book.portOf(nodeId) !== undefined) {
        givers.set(nodeId, 0);
      }
    }
    for (const { fetching } of this.#lines.all()) {
      const load = givers.get(fetching?.nodeId ?? '');
      if (fetching !== undefined && load !== undefined) {
        givers.set(fetching.nodeId, load + 1);
      }
    }
    return givers;
  }

  /** Other nodes that are getting an image now: they give on the layers that they have. */
  #getting(manifest: string, except: readonly string[]): readonly string[] {
    const getting = [...this.#lines.all()]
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

  #name(tx: ReadTx, { image }: Question<'nameImage'>): ImageAnswer {
    const { book } = this.#ports;
    const name = readImageName(image);
    if (name.digest === undefined && !book.isComplete(this.#nowMs())) {
      return { t: 'wait', afterMs: WAIT_MS };
    }
    const manifest = nameImage(name, readyCopies(tx, book, name), (id) => nodeTitle(tx, id));
    return defined<ImageAnswer>({ t: 'named', manifest });
  }

  #spare(tx: ReadTx, node: Node, { images, isRequested }: Question<'spareImages'>): ImageAnswer {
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
    for (const line of this.#lines.all()) {
      const manifest = line.nodeId === nodeId ? line.fetching?.manifest : undefined;
      if (manifest !== undefined && this.#holds(nodeId, manifest) !== undefined) {
        line.fetching = undefined;
      }
    }
  }

  /** What a node has under the key of a turn. */
  readonly #held = (key: string, nodeId: string): string | undefined =>
    this.#holds(nodeId, key.slice(key.indexOf(' ') + 1));

  #holds(nodeId: string, key: string): string | undefined {
    return this.#ports.book.copiesBy(key).find((copy) => copy.nodeId === nodeId)?.image.manifest;
  }

  #nowMs(): number {
    return this.#ports.clock.monotonicMs();
  }
}
