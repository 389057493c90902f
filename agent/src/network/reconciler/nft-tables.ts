import { applyNft } from '../kernel/apply.ts';
import type { NftEvent } from '../kernel/notifications.ts';
import { observeNftTable } from '../kernel/observe.ts';
import { withoutDeniedSets } from '../nft/parse-denials.ts';
import { tableNames } from '../nft/parse-nft.ts';
import { ourTables, renderNftDelta, renderNftRemoval, renderNftTable } from '../nft/render-nft.ts';
import type { NftModel, OurTables } from '../nft/render-nft.ts';
import type { NetworkPlan } from '../plan/plan.ts';

type Plan = Pick<NetworkPlan, 'nft' | 'nft6' | 'policy' | 'isCached'>;

/** Our nftables tables: one for IPv4, and the others while they are needed. All change in one transaction. */
export class NftTables {
  readonly #names: OurTables;
  /** The model last applied to each table, and its listing once observed. */
  #applied = new Map<string, { readonly model: NftModel; listing?: string }>();
  /** The tables that existed at the last observation. */
  #present: ReadonlySet<string> = new Set();

  constructor(name: string) {
    this.#names = ourTables(name);
  }

  /** Records which tables exist in the kernel, from the output of `nft -j list chains`. */
  setPresent(chains: string): void {
    this.#present = tableNames(chains);
  }

  /**
   * Returns whether the notifications show that another program has deleted one of our tables or rules, and invalidates
   * the cache if so. Our own transactions end by adding what the model has.
   */
  noteRemovals(events: readonly NftEvent[]): boolean {
    const isDamaged = [...this.#applied].some(([name, { model }]) => {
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
  async apply(plan: Plan): Promise<'replaced' | 'updated'> {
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

  /** Returns the tables to change. One without a model is removed. */
  #desired({ nft, nft6, policy, isCached }: Plan): Map<string, NftModel | undefined> {
    const { ipv4, ipv6, inet, bridge } = this.#names;
    const desired = new Map<string, NftModel | undefined>().set(ipv4, nft).set(ipv6, nft6);
    // The saved state can be older than the rules in the kernel. It could reopen a path, or reset an allowed connection.
    const isKept = isCached === true && this.#present.has(inet) && !this.#applied.has(inet);
    return isKept ? desired : desired.set(inet, policy?.inet).set(bridge, policy?.bridge);
  }

  async #commit(plan: Plan): Promise<void> {
    const desired = this.#desired(plan);
    const transaction = [...desired].map(([table, model]) => this.#transaction(table, model)).join('');
    if (transaction === '') {
      return;
    }
    const before = this.#applied;
    this.invalidate();
    await applyNft(transaction);
    const present = new Set(this.#present);
    for (const [table, model] of desired) {
      if (model === undefined) {
        present.delete(table);
      } else {
        const old = before.get(table);
        present.add(table);
        this.#applied.set(table, old?.model === model ? old : { model });
      }
    }
    this.#present = present;
  }

  /** Returns false, and invalidates the cache, if another program has changed a table. */
  async check(): Promise<boolean> {
    let isUnchanged = true;
    for (const [table, applied] of [...this.#applied]) {
      const text = await observeNftTable(table);
      if (this.#applied.get(table) !== applied) {
        continue;
      }
      const listing = text && withoutDeniedSets(text);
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
    const tables = Object.values(this.#names).filter(
      (table) => table === this.#names.ipv4 || this.#present.has(table),
    );
    await applyNft(tables.map(renderNftRemoval).join(''));
  }

  #transaction(table: string, model: NftModel | undefined): string {
    const applied = this.#applied.get(table);
    if (model === undefined) {
      return applied !== undefined || this.#present.has(table) ? renderNftRemoval(table) : '';
    }
    return applied === undefined ? renderNftTable(table, model) : renderNftDelta(table, applied.model, model);
  }
}
