import { sessionSupports, type Node } from '@skep/model';
import type { AssignmentChange } from '@skep/wire';

import type { ChangeCache, DesiredObject } from './change-cache.ts';

/** The puts and fingerprints of all peers. */
export interface PeerList {
  readonly changes: readonly DesiredObject['change'][];
  readonly fingerprints: ReadonlyMap<string, string>;
}

/** Returns a function that builds the list lazily. The list is valid while the nodes are unchanged. */
export function peerList(shared: ChangeCache, nodes: () => Iterable<Node>): () => PeerList {
  let list: PeerList | undefined;
  return () => {
    if (list === undefined) {
      const changes: DesiredObject['change'][] = [];
      const fingerprints = new Map<string, string>();
      for (const node of nodes()) {
        const desired = shared.peer(node);
        if (desired !== undefined) {
          changes.push(desired.change);
          fingerprints.set(node.id, desired.fingerprint);
        }
      }
      list = { changes, fingerprints };
    }
    return list;
  };
}

/** Removes the fields of peers that an agent of this session level rejects. */
export function withPeersFor(sessionLevel: number, changes: AssignmentChange[]): AssignmentChange[] {
  return sessionSupports(sessionLevel, 'peerAddresses')
    ? changes
    : changes.map((change) => {
        if (change.op !== 'put' || change.kind !== 'peer' || change.value.otherAddrs === undefined) {
          return change;
        }
        const { otherAddrs: _otherAddrs, ...value } = change.value;
        return { ...change, value };
      });
}

/** The shared list is replaced when the overlay exceeds this fraction (1/n) of its size. */
const OVERLAY_RATIO = 16;

/**
 * Fingerprints of the peers sent to one node. A separate map per node would need quadratic memory, so nodes share a
 * base list and store only later changes in an overlay.
 */
export class SentPeers {
  readonly #nodeId: string;
  #shared: ReadonlyMap<string, string> = new Map();
  /** Undefined marks a removed peer. */
  readonly #overlay = new Map<string, string | undefined>();

  constructor(nodeId: string) {
    this.#nodeId = nodeId;
  }

  get(id: string): string | undefined {
    return this.#overlay.has(id) ? this.#overlay.get(id) : this.#shared.get(id);
  }

  set(id: string, fingerprint: string): void {
    this.#overlay.set(id, fingerprint);
  }

  /** Returns false if the peer was never sent. A node is not its own peer. */
  delete(id: string): boolean {
    if (id === this.#nodeId || this.get(id) === undefined) {
      return false;
    }
    this.#overlay.set(id, undefined);
    return true;
  }

  /** Replaces the base list and clears the overlay. */
  rebase({ fingerprints }: PeerList): void {
    this.#shared = fingerprints;
    this.#overlay.clear();
  }

  get needsRebase(): boolean {
    return this.#overlay.size > this.#shared.size / OVERLAY_RATIO;
  }
}
