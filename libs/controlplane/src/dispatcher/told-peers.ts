import type { Node } from '@skep/model';

import type { SharedChanges, WantedObject } from './shared-changes.ts';

/** All nodes that others know, as they are told of them. */
export interface PeerList {
  readonly changes: readonly WantedObject['change'][];
  readonly fingerprints: ReadonlyMap<string, string>;
}

/** Made when it is first asked for, and good for as long as the nodes are the same. */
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

/** One in so many nodes may be known otherwise than the shared list says, before another list is shared. */
const DIFFERENCE = 16;

/**
 * Fingerprints of what one node was told of all others. Each knows all, so a list for each would grow with the square of the nodes:
 * they share one, and have of their own only what came after it.
 */
export class ToldPeers {
  readonly #nodeId: string;
  #shared: ReadonlyMap<string, string> = new Map();
  /** Undefined: it was told that this one is gone. */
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

  /** False when it was not known; a node is never told of itself. */
  delete(id: string): boolean {
    if (id === this.#nodeId || this.get(id) === undefined) {
      return false;
    }
    this.#own.set(id, undefined);
    return true;
  }

  /** It knows all of this list now. */
  share({ fingerprints }: PeerList): void {
    this.#shared = fingerprints;
    this.#own.clear();
  }

  get isFarFromShared(): boolean {
    return this.#own.size > this.#shared.size / DIFFERENCE;
  }
}
