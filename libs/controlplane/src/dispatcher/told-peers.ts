import type { Node } from '@skep/model';

import type { SharedChanges, WantedObject } from './shared-changes.ts';

/** The puts and fingerprints of all peers. */
export interface PeerList {
  readonly changes: readonly WantedObject['change'][];
  readonly fingerprints: ReadonlyMap<string, string>;
}

/** Returns a function that builds the list lazily. The list is valid while the nodes are unchanged. */
export function peerList(shared: SharedChanges, nodes: () => Iterable<Node>): () => PeerList {
  let list: PeerList | undefined;
  return () => {
    if (list === undefined) {
      const changes: WantedObject['change'][] = [];
      const fingerprints = new Map<string, string>();
      for (const node of nodes()) {
        const wanted = shared.peer(node);
        if (wanted !== undefined) {
          changes.push(wanted.change);
          fingerprints.set(node.id, wanted.fingerprint);
        }
      }
      list = { changes, fingerprints };
    }
    return list;
  };
}

/** The shared list is replaced when the overlay exceeds this fraction (1/n) of its size. */
const DIFFERENCE = 16;

/**
 * Fingerprints of the peers sent to one node. A separate map per node would need quadratic memory, so nodes share a
 * base list and store only later changes in an overlay.
 */
export class ToldPeers {
  readonly #nodeId: string;
  #shared: ReadonlyMap<string, string> = new Map();
  /** Undefined marks a removed peer. */
  readonly #own = new Map<string, string | undefined>();

  constructor(nodeId: string) {
    this.#nodeId = nodeId;
  }

  get(id: string): string | undefined {
    return this.#own.has(id) ? this.#own.get(id) : this.#shared.get(id);
  }

  set(id: string, fingerprint: string): void {
    this.#own.set(id, fingerprint);
  }

  /** Returns false if the peer was never sent. A node is not its own peer. */
  delete(id: string): boolean {
    if (id === this.#nodeId || this.get(id) === undefined) {
      return false;
    }
    this.#own.set(id, undefined);
    return true;
  }

  /** Replaces the base list and clears the overlay. */
  share({ fingerprints }: PeerList): void {
    this.#shared = fingerprints;
    this.#own.clear();
  }

  get isFarFromShared(): boolean {
    return this.#own.size > this.#shared.size / DIFFERENCE;
  }
}
