import type { ReadTx, StoreEvent } from '@skep/store';

import type { AssignmentView, ChangedObject } from './assignment-view.ts';
import type { ChangeCache } from './change-cache.ts';
import { networkIdsOf, reachOf } from './wire-objects.ts';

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
      former.forEach((networkId) => this.#leave(id, networkId));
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

  #leave(id: string, networkId: string): void {
    const ids = this.#idsByNetwork.get(networkId);
    if (ids?.delete(id) === true && ids.size === 0) {
      this.#idsByNetwork.delete(networkId);
    }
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
  readonly encryptedNodeIds: Set<string>;
}

/** Returns an {@link AssignmentView} of the store. It is valid as long as `tx` is. */
export function assignmentView(
  tx: ReadTx,
  { members, services, encryptedNodeIds }: NetworkIndexes,
  shared: ChangeCache,
): AssignmentView {
  return {
    tx,
    idsOnNetwork: (networkId) => members.idsOn(networkId),
    servicesOn: (networkId) => services.idsOn(networkId),
    encryptedNodeIds,
    shared,
  };
}

/** Updates the indexes. Returns the changed object, or undefined if no assignment depends on its kind. */
export function indexEvent(
  { members, services, encryptedNodeIds }: NetworkIndexes,
  { kind, id, new: object }: StoreEvent,
): ChangedObject | undefined {
  switch (kind) {
    case 'task':
    case 'attachment': {
      const formerNetworkIds = members.set(id, object === undefined ? [] : networkIdsOf(object));
      return { kind, id, formerNetworkIds };
    }
    case 'service':
      services.set(id, object === undefined ? [] : reachOf(object));
      return { kind, id };
    case 'node':
      encryptedNodeIds[object?.hasEncryptedLinks === true ? 'add' : 'delete'](id);
      return { kind, id };
    case 'network':
    case 'secret':
    case 'config':
    case 'cluster':
    case 'project':
    case 'certificate':
      return { kind, id };
    default:
      return undefined;
  }
}
