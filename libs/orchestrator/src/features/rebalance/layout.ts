import type { Service, Task } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { demandOf, type Demand } from '../../placement/scheduler/demand.ts';
import { FILTERS, type Filter } from '../../placement/scheduler/filters.ts';
import type { NodeInfo } from '../../placement/scheduler/node-info.ts';
import type { NodeSet } from '../../placement/scheduler/node-set.ts';
import { attributeReader } from '../../placement/scheduler/spread.ts';

/** The scheduler's requirements for a task that moves. */
export function moveDemandOf(tx: ReadTx, nodes: NodeSet, service: Service): Demand {
  return nodes.withAddressHolders(demandOf(tx, service, { spec: service.spec.task }));
}

/** The branches of each node, shared by the services that have the same preferences. */
export type PathCache = Map<string, Map<NodeInfo, readonly string[]>>;

/** The distribution of one service over the branches of its spread preferences, and over nodes. */
export class ServiceLayout {
  readonly demand: Demand;
  /** The tasks that may move, by the node that the plan has them on. */
  readonly movable = new Map<NodeInfo, Task[]>();
  readonly #filters: readonly Filter[];
  readonly #readers: readonly ((info: NodeInfo) => string)[];
  readonly #paths: Map<NodeInfo, readonly string[]>;
  readonly #countByBranch = new Map<string, number>();

  constructor(demand: Demand, cache: PathCache) {
    const key = demand.spread.join('\n');
    this.#paths = cache.get(key) ?? new Map<NodeInfo, readonly string[]>();
    cache.set(key, this.#paths);
    this.demand = demand;
    this.#filters = FILTERS.filter((filter) => filter.appliesTo(demand));
    this.#readers = demand.spread.map(attributeReader);
  }

  fits(info: NodeInfo): boolean {
    return this.#filters.every((filter) => filter.fits(this.demand, info));
  }

  count(info: NodeInfo, step: 1 | -1): void {
    for (const branch of this.#pathOf(info)) {
      this.#countByBranch.set(branch, (this.#countByBranch.get(branch) ?? 0) + step);
    }
  }

  /** Adds a movable task. The task that was added last is the first to leave. */
  add(info: NodeInfo, task: Task): void {
    const tasks = this.movable.get(info) ?? [];
    tasks.push(task);
    this.movable.set(info, tasks);
  }

  /** Identifies the innermost branch of a node. */
  leafOf(info: NodeInfo): string {
    return this.#pathOf(info).at(-1) ?? '';
  }

  /**
   * Returns how much a move evens out each level, in the scheduler's order: the preferences, then the nodes. Each value
   * is half of the decrease in that level's sum of squared task counts.
   */
  gainsOf(from: NodeInfo, to: NodeInfo): number[] {
    const { serviceId } = this.demand;
    const target = this.#pathOf(to);
    const countOf = (branch = ''): number => this.#countByBranch.get(branch) ?? 0;
    const gains = this.#pathOf(from).map((branch, level) =>
      branch === target[level] ? 0 : countOf(branch) - countOf(target[level]) - 1,
    );
    gains.push(from.countOf(serviceId) - to.countOf(serviceId) - 1);
    return gains;
  }

  #pathOf(info: NodeInfo): readonly string[] {
    if (this.#readers.length === 0) {
      return NO_PATH;
    }
    let path = this.#paths.get(info);
    if (path === undefined) {
      const values = this.#readers.map((read) => read(info));
      path = values.map((_, level) => JSON.stringify(values.slice(0, level + 1)));
      this.#paths.set(info, path);
    }
    return path;
  }
}

const NO_PATH: readonly string[] = [];
