import type { IpFamily } from '@skep/kernel';

import { applyNft } from '../kernel/apply.ts';
import type { NftEvent } from '../kernel/notifications.ts';
import { observeNftTable } from '../kernel/observe.ts';
import { nftTableOf, renderNftDelta, renderNftRemoval, renderNftTable } from '../nft/render-nft.ts';
import type { NftModel } from '../nft/render-nft.ts';
import type { NetworkPlan } from '../plan/plan.ts';

const FAMILIES: readonly IpFamily[] = [4, 6];

/** Our nftables tables: one for IPv4, and one for IPv6 while a network uses it. Both change in one transaction. */
export class NftTables {
  readonly #name: string;
  /** The model last applied to each table, and its listing once observed. */
  #applied = new Map<IpFamily, { readonly model: NftModel; listing?: string }>();
  /** Families whose table existed at the last observation. */
  #present: ReadonlySet<IpFamily> = new Set();

  constructor(name: string) {
    this.#name = name;
  }

  /** Records which of our tables exist in the kernel. */
  setPresent(present: ReadonlySet<IpFamily>): void {
    this.#present = present;
  }

  /**
   * Returns whether the notifications show that another program has deleted one of our tables or rules, and invalidates
   * the cache if so. Our own transactions end by adding what the model has.
   */
  noteRemovals(events: readonly NftEvent[]): boolean {
    const isDamaged = [...this.#applied].some(([family, { model }]) => {
      const name = nftTableOf(family, this.#name);
      const ours = events.filter(({ table, what }) => table === name && what !== 'chain');
      const lastByChain = new Map(ours.map(({ chain, isRemoval }) => [chain, isRemoval]));
      return [...lastByChain].some(
        ([chain, isRemoval]) =>
          isRemoval && (chain === undefined || (model.chains.get(chain)?.rules.length ?? 0) > 0),
      );
    });
    if (isDamaged) {
      this.invalidate();
    }
    return isDamaged;
  }

  /** Invalidates the cache, so that the next transaction replaces the tables. */
  invalidate(): void {
    this.#applied = new Map();
  }

  /** Applies a plan. The first transaction replaces the tables, and later ones apply only the difference. */
  async apply(plan: Pick<NetworkPlan, 'nft' | 'nft6'>): Promise<'replaced' | 'updated'> {
    if (this.#applied.size > 0) {
      try {
        await this.#commit(plan);
        return 'updated';
      } catch {
        // A firewall reload may have removed a table since the last notification. Any other error recurs below.
      }
    }
    await this.#commit(plan);
    return 'replaced';
  }

  async #commit({ nft, nft6 }: Pick<NetworkPlan, 'nft' | 'nft6'>): Promise<void> {
    const desired = new Map<IpFamily, NftModel>([
      [4, nft],
      ...(nft6 === undefined ? [] : ([[6, nft6]] as const)),
    ]);
    const transaction = FAMILIES.map((family) => this.#transaction(family, desired.get(family))).join('');
    if (transaction === '') {
      return;
    }
    const before = this.#applied;
    this.invalidate();
    await applyNft(transaction);
    this.#present = new Set(desired.keys());
    for (const [family, model] of desired) {
      const old = before.get(family);
      this.#applied.set(family, old?.model === model ? old : { model });
    }
  }

  /** Returns false, and invalidates the cache, if another program has changed a table. */
  async check(): Promise<boolean> {
    let isUnchanged = true;
    for (const [family, applied] of [...this.#applied]) {
      const listing = await observeNftTable(nftTableOf(family, this.#name));
      if (this.#applied.get(family) !== applied) {
        continue;
      }
      if (listing === undefined || (applied.listing !== undefined && applied.listing !== listing)) {
        isUnchanged = false;
      } else {
        applied.listing = listing;
      }
    }
    if (!isUnchanged) {
      this.invalidate();
    }
    return isUnchanged;
  }

  async removeAll(): Promise<void> {
    const tables: IpFamily[] = this.#present.has(6) ? [4, 6] : [4];
    await applyNft(tables.map((family) => renderNftRemoval(nftTableOf(family, this.#name))).join(''));
  }

  #transaction(family: IpFamily, model: NftModel | undefined): string {
    const table = nftTableOf(family, this.#name);
    const applied = this.#applied.get(family);
    if (model === undefined) {
      return applied !== undefined || this.#present.has(family) ? renderNftRemoval(table) : '';
    }
    return applied === undefined ? renderNftTable(table, model) : renderNftDelta(table, applied.model, model);
  }
}
