import { isDeepEqual } from '@skep/kernel';

/** Makes claims in a {@link Ledger}. Of two claims to one key, that with the higher rank applies, then that with the later ID. */
export interface Claimant {
  readonly rank: number;
  readonly id: string;
}

/** The keys of a map that have changed, each with its earlier value. */
export type Changes<V> = ReadonlyMap<string, V | undefined>;

const NO_CHANGES: Changes<never> = new Map<string, never>();

/**
 * A map that several claimants fill independently. An entry exists while it has a claim, and its value does not depend on
 * the order of the claims. The ledger records which entries change.
 */
export class Ledger<V> {
  readonly #values = new Map<string, V>();
  readonly #owners = new Map<string, Claimant>();
  readonly #onChange: (() => void) | undefined;
  #overruled: Map<string, Map<Claimant, V>> | undefined;
  #earlier: Map<string, V | undefined> | undefined;

  constructor(onChange?: () => void) {
    this.#onChange = onChange;
  }

  /** A live view. */
  get values(): ReadonlyMap<string, V> {
    return this.#values;
  }

  claim(claimant: Claimant, key: string, value: V): void {
    const owner = this.#owners.get(key) ?? claimant;
    if (owner !== claimant && !precedes(owner, claimant)) {
      this.#overrule(claimant, key, value);
      return;
    }
    if (owner !== claimant) {
      this.#overrule(owner, key, this.#values.get(key) as V);
    }
    this.#record(key);
    this.#owners.set(key, claimant);
    this.#values.set(key, value);
  }

  withdraw(claimant: Claimant, key: string): void {
    const others = this.#overruled?.get(key);
    if (this.#owners.get(key) !== claimant) {
      others?.delete(claimant);
    } else if (others === undefined) {
      this.#record(key);
      this.#owners.delete(key);
      this.#values.delete(key);
      if (this.#earlier?.get(key) === undefined) {
        this.#earlier?.delete(key);
      }
    } else {
      const [next, value] = [...others].reduce((best, other) => (precedes(best[0], other[0]) ? other : best));
      others.delete(next);
      this.#record(key);
      this.#owners.set(key, next);
      this.#values.set(key, value);
    }
    if (others?.size === 0) {
      this.#overruled?.delete(key);
    }
  }

  /** Returns the entries that differ from what they were at the previous call. */
  takeChanges(): Changes<V> {
    const earlier = this.#earlier;
    this.#earlier = undefined;
    earlier?.forEach((value, key) => {
      if (isDeepEqual(value, this.#values.get(key))) {
        earlier.delete(key);
      }
    });
    return earlier ?? NO_CHANGES;
  }

  #record(key: string): void {
    this.#earlier ??= new Map();
    if (!this.#earlier.has(key)) {
      this.#earlier.set(key, this.#values.get(key));
      this.#onChange?.();
    }
  }

  #overrule(claimant: Claimant, key: string, value: V): void {
    this.#overruled ??= new Map();
    this.#overruled.set(key, (this.#overruled.get(key) ?? new Map<Claimant, V>()).set(claimant, value));
  }
}

function precedes(a: Claimant, b: Claimant): boolean {
  return a.rank === b.rank ? a.id < b.id : a.rank < b.rank;
}
