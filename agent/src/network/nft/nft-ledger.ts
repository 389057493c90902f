import { Ledger } from '../state/ledger.ts';
import type { NftChain, NftDelta, NftModel, NftSet } from './render-nft.ts';

/** A planned nftables table that records its changes. */
export class NftLedger implements NftModel {
  readonly definitions = new Ledger<Omit<NftSet, 'elements'>>();
  readonly rules = new Ledger<NftChain>();
  readonly #elements = new Map<string, Ledger<string>>();

  get sets(): ReadonlyMap<string, NftSet> {
    return new Map(
      [...this.definitions.values].map(([name, set]) => [
        name,
        { ...set, elements: this.elementsOf(name).values },
      ]),
    );
  }

  get chains(): ReadonlyMap<string, NftChain> {
    return this.rules.values;
  }

  elementsOf(set: string): Ledger<string> {
    let elements = this.#elements.get(set);
    if (elements === undefined) {
      elements = new Ledger();
      this.#elements.set(set, elements);
    }
    return elements;
  }

  /**
   * Returns the changes since the previous call. Undefined if the table must be replaced, because the definition of a set
   * or the hook of a chain has changed.
   */
  takeDelta(): NftDelta | undefined {
    const sets: NftDelta['sets'][number][] = [];
    for (const [name, ledger] of this.#elements) {
      const changes = ledger.takeChanges();
      const definition = this.definitions.values.get(name)?.definition;
      if (changes.size > 0 && definition !== undefined) {
        const [deleted, added] = [new Map<string, string>(), new Map<string, string>()];
        for (const [key, before] of changes) {
          const now = ledger.values.get(key);
          if (before !== undefined) {
            deleted.set(key, before);
          }
          if (now !== undefined) {
            added.set(key, now);
          }
        }
        sets.push({ name, definition, deleted, added });
      }
    }
    const chains = [...this.rules.takeChanges()].map(([name, from]) => ({
      name,
      from,
      to: this.chains.get(name),
    }));
    const hasSameSets = this.definitions.takeChanges().size === 0;
    return hasSameSets && chains.every(({ from, to }) => !from || !to || from.hook === to.hook)
      ? { sets, chains }
      : undefined;
  }
}
