import { Ledger, type Claimant } from '../state/ledger.ts';

/** Identifies the tasks behind one VIP or one port of the routing mesh. */
export interface PoolSpec {
  readonly serviceId: string;
  /** Unique within the service. It is also the start of the keys in `map`. */
  readonly key: string;
  /** The nft map that lists the backends under `KEY . INDEX`. Absent if a rule lists them. */
  readonly map?: Ledger<string> | undefined;
}

/**
 * The candidates of one load balancer, of which those with the lowest rank are its backends. A backend keeps its index,
 * except that the last one fills a gap. One candidate's change therefore changes at most two entries of the map.
 */
class BackendPool implements Claimant {
  readonly rank = 0;
  readonly id: string;
  readonly spec: PoolSpec;
  /** The rank of each target. */
  readonly candidates: Ledger<number>;
  readonly backends: string[] = [];
  readonly #indexes = new Map<string, number>();
  readonly #countsByRank: number[] = [];
  #bestRank = -1;

  constructor(id: string, spec: PoolSpec, onChange: (pool: BackendPool) => void) {
    this.id = id;
    this.spec = spec;
    this.candidates = new Ledger(() => onChange(this));
  }

  /** Applies the changes of the candidates, and returns whether the backends have changed. */
  settle(): boolean {
    const { values: ranks } = this.candidates;
    const changes = this.candidates.takeChanges();
    for (const [target, before] of changes) {
      this.#count(before, -1);
      this.#count(ranks.get(target), 1);
    }
    const best = this.#countsByRank.findIndex((count) => count > 0);
    const affected = [
      ...(best === this.#bestRank ? changes.keys() : new Set([...this.backends, ...ranks.keys()])),
    ];
    this.#bestRank = best;
    const leaving = affected.filter((target) => this.#indexes.has(target) && ranks.get(target) !== best);
    const joining = affected
      .filter((target) => !this.#indexes.has(target) && ranks.get(target) === best)
      .sort();
    const hasChanged = leaving.length + joining.length > 0;
    for (const target of leaving) {
      const index = this.#indexes.get(target) ?? 0;
      const filler = joining.pop() ?? this.#removeLast();
      if (filler !== target) {
        this.#place(filler, index);
      }
      this.#indexes.delete(target);
    }
    joining.forEach((target) => this.#place(target, this.backends.length));
    return hasChanged;
  }

  #count(rank: number | undefined, step: number): void {
    if (rank !== undefined) {
      this.#countsByRank[rank] = (this.#countsByRank[rank] ?? 0) + step;
    }
  }

  #place(target: string, index: number): void {
    this.backends[index] = target;
    this.#indexes.set(target, index);
    this.spec.map?.claim(this, `${this.spec.key} . ${String(index)}`, target);
  }

  #removeLast(): string {
    const target = this.backends.pop() ?? '';
    this.spec.map?.withdraw(this, `${this.spec.key} . ${String(this.backends.length)}`);
    return target;
  }
}

/** The backends of all VIPs and mesh ports of this host. */
export class BackendPools {
  readonly #pools = new Map<string, BackendPool>();
  readonly #changed = new Set<BackendPool>();
  readonly #onChange = (pool: BackendPool): void => void this.#changed.add(pool);

  /** Returns the ledger in which an endpoint claims its target with a rank. */
  candidatesOf(spec: PoolSpec): Ledger<number> {
    const id = idOf(spec);
    const pool = this.#pools.get(id) ?? new BackendPool(id, spec, this.#onChange);
    this.#pools.set(id, pool);
    return pool.candidates;
  }

  /** As of the last {@link settle}. */
  backendsOf(spec: PoolSpec): readonly string[] {
    return this.#pools.get(idOf(spec))?.backends ?? [];
  }

  /** Updates the backends, and returns the IDs of the services for which they have changed. */
  settle(): string[] {
    const pools = [...this.#changed];
    this.#changed.clear();
    const changed = pools.filter((pool) => pool.settle());
    pools.filter(({ backends }) => backends.length === 0).forEach(({ id }) => this.#pools.delete(id));
    return changed.map(({ spec }) => spec.serviceId);
  }
}

function idOf({ serviceId, key, map }: PoolSpec): string {
  return `${serviceId} ${key}${map === undefined ? '' : ' numbered'}`;
}
