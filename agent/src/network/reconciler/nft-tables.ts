import { applyNft, type KernelWriter } from '../kernel/apply.ts';
import type { NftEvent } from '../kernel/notifications.ts';
import { observeNftTable } from '../kernel/observe.ts';
import { elementTransaction } from '../nft/element-messages.ts';
import type { NftLedger } from '../nft/nft-ledger.ts';
import { withoutDeniedSets } from '../nft/parse-denials.ts';
import { tableNames } from '../nft/parse-nft.ts';
import { ourTables, renderNftDelta, renderNftRemoval, renderNftTable } from '../nft/render-nft.ts';
import type { NftDelta, NftModel, OurTables } from '../nft/render-nft.ts';
import type { NetworkPlan } from '../plan/plan.ts';

type Plan = Pick<NetworkPlan, 'nft' | 'nft6' | 'policy' | 'bridgeFilter' | 'isCached'>;

interface TableChanges {
  readonly deltas: ReadonlyMap<string, NftDelta>;
  readonly replacements: ReadonlyMap<string, string>;
}

/** Our nftables tables: one for IPv4, and the others while they are needed. All change in one transaction. */
export class NftTables {
  readonly #names: OurTables;
  readonly #kernel: Pick<KernelWriter, 'commit'>;
  /** The tables that match their model, each with its listing once that is observed. */
  #applied = new Map<string, { readonly model: NftModel; listing?: string }>();
  /** The tables that existed at the last observation. */
  #present: ReadonlySet<string> = new Set();

  constructor(name: string, kernel: Pick<KernelWriter, 'commit'>) {
    this.#kernel = kernel;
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
  #desired({ nft, nft6, policy, bridgeFilter, isCached }: Plan): Map<string, NftLedger | undefined> {
    const { ipv4, ipv6, inet, bridge } = this.#names;
    const desired = new Map<string, NftLedger | undefined>().set(ipv4, nft).set(ipv6, nft6);
    // The saved state can be older than the rules in the kernel. It could reopen a path, or reset an allowed connection.
    const isKept = isCached === true && this.#present.has(inet) && !this.#applied.has(inet);
    return isKept ? desired : desired.set(inet, policy).set(bridge, bridgeFilter);
  }

  /** Takes the models' changes. A table is replaced, by an `nft` script, if it may differ from its model's last state. */
  #takeChanges(desired: ReadonlyMap<string, NftLedger | undefined>): TableChanges {
    const deltas = new Map<string, NftDelta>();
    const replacements = new Map<string, string>();
    for (const [table, model] of desired) {
      const delta = model?.takeDelta();
      if (model === undefined) {
        if (this.#applied.has(table) || this.#present.has(table)) {
          replacements.set(table, renderNftRemoval(table));
        }
      } else if (delta === undefined || !this.#applied.has(table)) {
        replacements.set(table, renderNftTable(table, model));
      } else if (delta.sets.length + delta.chains.length > 0) {
        deltas.set(table, delta);
      }
    }
    return { deltas, replacements };
  }

  async #commit(plan: Plan): Promise<void> {
    const desired = this.#desired(plan);
    const { deltas, replacements } = this.#takeChanges(desired);
    if (deltas.size + replacements.size === 0) {
      return;
    }
    const before = this.#applied;
    this.invalidate();
    const messages = replacements.size === 0 ? elementTransaction(deltas) : undefined;
    if (messages === undefined) {
      const changes = [...deltas].map(([table, delta]) => renderNftDelta(table, delta));
      await applyNft([...replacements.values(), ...changes].join(''));
    } else {
      await this.#kernel.commit(messages);
    }
    const present = new Set(this.#present);
    for (const [table, model] of desired) {
      if (model === undefined) {
        present.delete(table);
      } else {
        const isChanged = deltas.has(table) || replacements.has(table);
        present.add(table);
        this.#applied.set(table, (isChanged ? undefined : before.get(table)) ?? { model });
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
}
