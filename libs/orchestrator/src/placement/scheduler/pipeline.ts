import type { Demand } from './demand.ts';
import { explainRejections, type Explanation } from './explain.ts';
import { FILTERS, type Filter } from './filters.ts';
import type { NodeInfo } from './node-info.ts';

/** Runs the filters that apply to one demand, and records each rejection for the explanation. */
export class Pipeline {
  readonly demand: Demand;
  readonly #filters: readonly Filter[];
  readonly #dynamic: readonly Filter[];
  readonly #rejected = new Map<Filter, NodeInfo[]>();
  #nodeCount = 0;

  constructor(demand: Demand) {
    this.demand = demand;
    this.#filters = FILTERS.filter((filter) => filter.appliesTo(demand));
    this.#dynamic = this.#filters.filter((filter) => filter.isDynamic);
  }

  /** Whether a node passes all filters. Records the first one that it fails. */
  accept(info: NodeInfo): boolean {
    this.#nodeCount += 1;
    return this.#passes(this.#filters, info);
  }

  /** Rechecks an accepted node after a placement on it, using only the dynamic filters. */
  stillAccepts(info: NodeInfo): boolean {
    return this.#passes(this.#dynamic, info);
  }

  explain(): Explanation {
    return explainRejections(this.demand, this.#rejected, this.#nodeCount);
  }

  #passes(filters: readonly Filter[], info: NodeInfo): boolean {
    for (const filter of filters) {
      if (!filter.fits(this.demand, info)) {
        const rejected = this.#rejected.get(filter);
        if (rejected === undefined) {
          this.#rejected.set(filter, [info]);
        } else {
          rejected.push(info);
        }
        return false;
      }
    }
    return true;
  }
}
