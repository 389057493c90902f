import { assert } from '@skep/kernel';
import type { Task } from '@skep/model';

import { networkOfClaim } from './index-keys.ts';
import { LayeredView, type Override } from './layered-view.ts';
import { KINDS, type Kind } from './objects.ts';
import { StateView } from './read-view.ts';
import type { StateObserver, StoreState } from './state.ts';
import type { ReadTx } from './tx.ts';

/** Returns a view that stays unchanged while later entries are applied. It saves what those replace, until it is closed. */
export function detachedView(tx: ReadTx): ReadTx & { close(): void } {
  assert(tx instanceof StateView, 'only the complete view of a store can be detached');
  return new DetachedView(tx.state);
}

class DetachedView extends LayeredView<Override> implements StateObserver {
  readonly logIndex: number;
  readonly #counts: ReadonlyMap<Kind, number>;
  readonly #addressCounts = new Map<string, number>();

  constructor(state: StoreState) {
    super(state);
    this.logIndex = state.logIndex;
    this.#counts = new Map(KINDS.map((kind) => [kind, state.tables[kind].size]));
    state.observers.add(this);
  }

  close(): void {
    this.state.observers.delete(this);
  }

  count(kind: Kind): number {
    return this.#counts.get(kind) ?? 0;
  }

  countAddresses(networkId: string): number {
    return this.#addressCounts.get(networkId) ?? this.state.addressCounts.get(networkId) ?? 0;
  }

  summarizeNode<T>(nodeId: string, summarize: (tasks: readonly Task[]) => T): T {
    return summarize(this.tasksByNode(nodeId));
  }

  beforeObjectChange(kind: Kind, id: string): void {
    if (this.overridesOf(kind)?.has(id) !== true) {
      this.addOverride(kind, id, { next: this.state.get(kind, id) });
    }
  }

  beforeClaimChange(claim: string): void {
    const networkId = networkOfClaim(claim);
    this.claims.set(claim, this.ownerOf(claim));
    if (networkId !== undefined) {
      this.#addressCounts.set(networkId, this.countAddresses(networkId));
    }
  }
}
