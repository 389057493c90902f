import { Listeners } from '@skep/kernel';
import type { ReadTx } from '@skep/store';
import { type ImageReport, type NodeImage } from '@skep/wire';

import { fullTag, type ImageName } from './image-name.ts';

/** How long to wait for a node's image report. */
const REPORT_TIMEOUT_MS = 10_000;

/** An image that a node has. */
export interface Copy {
  readonly nodeId: string;
  readonly image: NodeImage;
}

interface Inventory {
  readonly port: number | undefined;
  readonly copies: readonly Copy[];
}

/**
 * The leader's in-memory index of the images on each node. Nodes report again to a new leader. Node readiness comes
 * from the store.
 */
export class ImageIndex {
  readonly #inventories = new Map<string, Inventory>();
  /** By name, and by each digest of the image. */
  readonly #copies = new Map<string, Set<Copy>>();
  /** The nodes whose report is pending, with its deadline. */
  readonly #awaited = new Map<string, number>();
  /** Emits the ID of each node that has reported its images. */
  readonly onReport = new Listeners<string>();

  /** Expects a report from a node that has a session or will open one. */
  expect(nodeId: string, nowMs: number): void {
    if (!this.#inventories.has(nodeId)) {
      this.#awaited.set(nodeId, nowMs + REPORT_TIMEOUT_MS);
    }
  }

  record(nodeId: string, { port, images }: ImageReport): void {
    this.forget(nodeId);
    const copies = images.map((image): Copy => ({ nodeId, image }));
    this.#inventories.set(nodeId, { port, copies });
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
    this.onReport.emit(nodeId);
  }

  forget(nodeId: string): void {
    this.#awaited.delete(nodeId);
    for (const copy of this.#inventories.get(nodeId)?.copies ?? []) {
      for (const key of keysOf(copy.image)) {
        const found = this.#copies.get(key);
        found?.delete(copy);
        if (found?.size === 0) {
          this.#copies.delete(key);
        }
      }
    }
    this.#inventories.delete(nodeId);
  }

  clear(): void {
    this.#inventories.clear();
    this.#copies.clear();
    this.#awaited.clear();
  }

  /** Whether every expected report has arrived or timed out. */
  isComplete(nowMs: number): boolean {
    for (const [nodeId, untilMs] of this.#awaited) {
      if (untilMs > nowMs) {
        return false;
      }
      this.#awaited.delete(nodeId);
    }
    return true;
  }

  /** Returns the port on which a node serves images to peers, if it does. */
  portOf(nodeId: string): number | undefined {
    return this.#inventories.get(nodeId)?.port;
  }

  imagesOf(nodeId: string): readonly NodeImage[] {
    return this.#inventories.get(nodeId)?.copies.map(({ image }) => image) ?? [];
  }

  /**
   * Returns the copies of a reference. If it has a digest, only that is matched, against manifest and registry digests.
   */
  copiesOf(name: ImageName): readonly Copy[] {
    return this.copiesBy(name.digest ?? fullTag(name));
  }

  copiesBy(key: string): readonly Copy[] {
    return [...(this.#copies.get(key) ?? [])];
  }
}

/** Returns the copies of a reference on ready nodes. */
export function readyCopies(tx: ReadTx, index: ImageIndex, name: ImageName): readonly Copy[] {
  return index.copiesOf(name).filter(({ nodeId }) => isReady(tx, nodeId));
}

export const isReady = (tx: ReadTx, nodeId: string): boolean =>
  tx.get('node', nodeId)?.status.state === 'ready';

function keysOf({ manifest, names, digests }: NodeImage): ReadonlySet<string> {
  return new Set([manifest, ...names, ...digests.map((each) => each.slice(each.indexOf('@') + 1))]);
}
