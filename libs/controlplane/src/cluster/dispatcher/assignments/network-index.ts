import type { ReadTx } from '@skep/store';

import type { AssignmentView } from './assignment-view.ts';
import type { ChangeCache } from './change-cache.ts';
import { peerList } from './sent-peers.ts';

/** Indexes object IDs by network, for the {@link AssignmentView} queries that the store has no index for. */
export class NetworkIndex {
  readonly #idsByNetwork = new Map<string, Set<string>>();
  readonly #networkIdsOf = new Map<string, readonly string[]>();

  clear(): void {
    this.#idsByNetwork.clear();
    this.#networkIdsOf.clear();
  }

  /** Sets the networks of an object and returns its previous networks. */
  set(id: string, networkIds: readonly string[]): readonly string[] {
    const former = this.networksOf(id);
    const isSame =
      former.length === networkIds.length &&
      former.every((networkId, position) => networkId === networkIds[position]);
    if (!isSame) {
      former.forEach((networkId) => this.#idsByNetwork.get(networkId)?.delete(id));
      this.#add(id, networkIds);
    }
    return former;
  }

  networksOf(id: string): readonly string[] {
    return this.#networkIdsOf.get(id) ?? [];
  }

  idsOn(networkId: string): Iterable<string> {
    return this.#idsByNetwork.get(networkId) ?? [];
  }

  #add(id: string, networkIds: readonly string[]): void {
    if (networkIds.length === 0) {
      this.#networkIdsOf.delete(id);
      return;
    }
    this.#networkIdsOf.set(id, networkIds);
    for (const networkId of networkIds) {
      const ids = this.#idsByNetwork.get(networkId) ?? new Set();
      this.#idsByNetwork.set(networkId, ids.add(id));
    }
  }
}

export interface NetworkIndexes {
  /** Tasks and standalone containers. */
  readonly members: NetworkIndex;
  /** See `reachOf`. */
  readonly services: NetworkIndex;
}

/** Returns an {@link AssignmentView} of the store. It is valid as long as `tx` is. */
export function assignmentView(
  tx: ReadTx,
  { members, services }: NetworkIndexes,
  shared: ChangeCache,
): AssignmentView {
  return {
    tasks: { get: (id) => tx.get('task', id), onNode: (nodeId) => tx.tasksByNode(nodeId) },
    attachments: { get: (id) => tx.get('attachment', id), all: () => tx.list('attachment') },
    idsOnNetwork: (networkId) => members.idsOn(networkId),
    servicesOn: (networkId) => services.idsOn(networkId),
    services: { get: (id) => tx.get('service', id) },
    networks: { get: (id) => tx.get('network', id), all: () => tx.list('network') },
    nodes: { get: (id) => tx.get('node', id) },
    peers: peerList(shared, () => tx.list('node')),
    secrets: { get: (id) => tx.get('secret', id) },
    configs: { get: (id) => tx.get('config', id) },
    cluster: () => tx.cluster(),
    certificates: { get: (id) => tx.get('certificate', id), all: () => tx.list('certificate') },
    shared,
  };
}
