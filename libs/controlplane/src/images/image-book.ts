import { sessionSupports } from '@skep/model';
import type { ReadTx } from '@skep/store';
import { type ImageReport, type NodeImage } from '@skep/wire';

import { Listeners } from '../listeners.ts';
import { fullTag, type ImageName } from './image-name.ts';

/** How long a node may take to tell of its images before others do without them. */
const REPORT_MS = 10_000;

/** An image that a node has. */
export interface Copy {
  readonly nodeId: string;
  readonly image: NodeImage;
}

interface Shelf {
  readonly port: number | undefined;
  readonly copies: readonly Copy[];
}

/**
 * What the leader was told of the images on each node. Nothing of it is on disk: the nodes tell a new leader anew. Whether a
 * node is there now is the store's to say.
 */
export class ImageBook {
  readonly #shelves = new Map<string, Shelf>();
  /** By name, and by each digest that leads to the image. */
  readonly #copies = new Map<string, Set<Copy>>();
  /** Nodes that have yet to tell, and until when that matters. */
  readonly #awaited = new Map<string, number>();
  /** Told of each node that has told of its images. */
  readonly onReport = new Listeners<string>();

  /** A node has a session, or will open one with this new leader. Agents below the level never tell. */
  expect(nodeId: string, level: number, nowMs: number): void {
    if (!sessionSupports(level, 'imageSharing')) {
      this.forget(nodeId);
    } else if (!this.#shelves.has(nodeId)) {
      this.#awaited.set(nodeId, nowMs + REPORT_MS);
    }
  }

  take(nodeId: string, { port, images }: ImageReport): void {
    this.forget(nodeId);
    const copies = images.map((image): Copy => ({ nodeId, image }));
    this.#shelves.set(nodeId, { port, copies });
    for (const copy of copies) {
      for (const key of keysOf(copy.image)) {
        const found = this.#copies.get(key);
        if (found === undefined) {
          this.#copies.set(key, new Set([copy]));
        } else {
          found.add(copy);
        }
      }
    }
    this.onReport.tell(nodeId);
  }

  forget(nodeId: string): void {
    this.#awaited.delete(nodeId);
    for (const copy of this.#shelves.get(nodeId)?.copies ?? []) {
      for (const key of keysOf(copy.image)) {
        const found = this.#copies.get(key);
        found?.delete(copy);
        if (found?.size === 0) {
          this.#copies.delete(key);
        }
      }
    }
    this.#shelves.delete(nodeId);
  }

  clear(): void {
    this.#shelves.clear();
    this.#copies.clear();
    this.#awaited.clear();
  }

  /** Whether all nodes have told, or had the time to. */
  isComplete(nowMs: number): boolean {
    for (const [nodeId, untilMs] of this.#awaited) {
      if (untilMs > nowMs) {
        return false;
      }
      this.#awaited.delete(nodeId);
    }
    return true;
  }

  /** Where a node gives images to others; undefined when it does not. */
  portOf(nodeId: string): number | undefined {
    return this.#shelves.get(nodeId)?.port;
  }

  imagesOf(nodeId: string): readonly NodeImage[] {
    return this.#shelves.get(nodeId)?.copies.map(({ image }) => image) ?? [];
  }

  /** What nodes have under a name. With a digest, that alone counts: of the manifest, or as the registry has it. */
  copiesOf(name: ImageName): readonly Copy[] {
    return this.copiesBy(name.digest ?? fullTag(name));
  }

  copiesBy(key: string): readonly Copy[] {
    return [...(this.#copies.get(key) ?? [])];
  }
}

/** What nodes have under a name, those alone that are ready. */
export function readyCopies(tx: ReadTx, book: ImageBook, name: ImageName): readonly Copy[] {
  return book.copiesOf(name).filter(({ nodeId }) => isReady(tx, nodeId));
}

export const isReady = (tx: ReadTx, nodeId: string): boolean =>
  tx.get('node', nodeId)?.status.state === 'ready';

function keysOf({ manifest, names, digests }: NodeImage): ReadonlySet<string> {
  return new Set([manifest, ...names, ...digests.map((each) => each.slice(each.indexOf('@') + 1))]);
}
