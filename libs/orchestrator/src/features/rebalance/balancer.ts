import type { Task } from '@skep/model';

import type { NodeInfo } from '../../placement/scheduler/node-info.ts';
import type { NodeSet } from '../../placement/scheduler/node-set.ts';
import type { ServiceLayout } from './layout.ts';

interface Step {
  readonly layout: ServiceLayout;
  readonly from: NodeInfo;
  readonly to: NodeInfo;
}

export interface BalancerInput {
  readonly nodes: NodeSet;
  readonly layouts: readonly ServiceLayout[];
  /** The nodes that may receive tasks. */
  readonly targets: readonly NodeInfo[];
  /** Long-running tasks per node. The balancer updates it. */
  readonly loads: Map<NodeInfo, number>;
  readonly movesMax: number;
}

/** Compares gains lexicographically. A missing value is 0. */
function compareGains(a: readonly number[], b: readonly number[] = []): number {
  const level = a.findIndex((gain, index) => gain !== (b[index] ?? 0));
  return level < 0 ? 0 : (a[level] ?? 0) - (b[level] ?? 0);
}

/**
 * Greedy search for moves. Each step either improves the spread of its service, or keeps it and evens out the task
 * counts of two nodes. That lowers a lexicographic sum of squares, so the search ends, and no later plan can undo it.
 */
export class Balancer {
  /** The final node of each task that moves. */
  readonly moves = new Map<Task, NodeInfo>();
  isTruncated = false;
  readonly #input: BalancerInput;
  /** Lowest load first. */
  readonly #targets: NodeInfo[];
  readonly #layoutsByNode = new Map<NodeInfo, ServiceLayout[]>();
  #steps = 0;

  constructor(input: BalancerInput) {
    this.#input = input;
    this.#targets = input.targets.toSorted(this.#byLoad);
    for (const layout of input.layouts) {
      for (const info of layout.movable.keys()) {
        const layouts = this.#layoutsByNode.get(info) ?? [];
        layouts.push(layout);
        this.#layoutsByNode.set(info, layouts);
      }
    }
  }

  run(): void {
    let before: number;
    do {
      before = this.#steps;
      for (const layout of this.#input.layouts) {
        this.#repeat(() => this.#spreadStep(layout));
      }
      const sources = new Set(this.#layoutsByNode.keys());
      this.#repeat(() => this.#loadStep(sources));
    } while (this.#steps > before && !this.isTruncated);
  }

  #repeat(next: () => Step | undefined): void {
    while (!this.isTruncated) {
      const step = next();
      if (step === undefined) {
        return;
      }
      this.#apply(step);
    }
  }

  #loadOf(info: NodeInfo): number {
    return this.#input.loads.get(info) ?? 0;
  }

  readonly #byLoad = (a: NodeInfo, b: NodeInfo): number =>
    this.#loadOf(a) - this.#loadOf(b) || (a.id < b.id ? -1 : 1);

  /** Returns the move that improves the spread of a service most. */
  #spreadStep(layout: ServiceLayout): Step | undefined {
    const { serviceId, spread } = layout.demand;
    const sources = [...layout.movable.keys()]
      .filter((info) => spread.length > 0 || info.countOf(serviceId) > 1)
      .sort((a, b) => b.countOf(serviceId) - a.countOf(serviceId) || this.#byLoad(b, a));
    const targets = sources.length === 0 ? [] : this.#candidates(layout);
    const leaves = new Set<string>();
    let best: (Step & { readonly gains: readonly number[] }) | undefined;
    for (const from of sources) {
      // The first source of a leaf is at least as good as the others.
      if (leaves.has(layout.leafOf(from))) {
        continue;
      }
      leaves.add(layout.leafOf(from));
      for (const to of targets) {
        const gains = layout.gainsOf(from, to);
        if (compareGains(gains, best?.gains) > 0) {
          best = { layout, from, to, gains };
        }
      }
    }
    return best;
  }

  /** Returns the best eligible node of each leaf, lowest load first. */
  #candidates(layout: ServiceLayout): NodeInfo[] {
    const best = new Map<string, { readonly info: NodeInfo; readonly count: number }>();
    for (const info of this.#targets) {
      const leaf = layout.leafOf(info);
      const lowest = best.get(leaf)?.count ?? Infinity;
      const count = lowest === 0 ? 0 : info.countOf(layout.demand.serviceId);
      if (count < lowest && layout.fits(info)) {
        best.set(leaf, { info, count });
      }
    }
    return [...best.values()].map(({ info }) => info).sort(this.#byLoad);
  }

  /** Returns a move from the busiest possible node to the least busy one. Drops the sources that have none. */
  #loadStep(sources: Set<NodeInfo>): Step | undefined {
    for (const from of [...sources].sort((a, b) => this.#byLoad(b, a))) {
      const layouts = (this.#layoutsByNode.get(from) ?? []).filter(({ movable }) => movable.has(from));
      for (const to of this.#targets) {
        if (this.#loadOf(from) - this.#loadOf(to) < 2) {
          break;
        }
        const layout = layouts.findLast((each) => each.fits(to) && compareGains(each.gainsOf(from, to)) >= 0);
        if (layout !== undefined) {
          return { layout, from, to };
        }
      }
      sources.delete(from);
    }
    return undefined;
  }

  /** A task that has already moved is the first to move again, which changes its target instead of adding a move. */
  #apply({ layout, from, to }: Step): void {
    const { nodes, loads, movesMax } = this.#input;
    const tasks = layout.movable.get(from) ?? [];
    const task = tasks.at(-1);
    if (task === undefined || (this.moves.size >= movesMax && !this.moves.has(task))) {
      this.isTruncated = true;
      return;
    }
    tasks.pop();
    if (tasks.length === 0) {
      layout.movable.delete(from);
    }
    layout.add(to, task);
    layout.count(from, -1);
    layout.count(to, 1);
    const others = (this.#layoutsByNode.get(to) ?? []).filter((each) => each !== layout);
    this.#layoutsByNode.set(to, [...others, layout]);
    nodes.place(task.id, to, layout.demand);
    loads.set(from, this.#loadOf(from) - 1).set(to, this.#loadOf(to) + 1);
    this.#targets.sort(this.#byLoad);
    this.#steps += 1;
    if (to.id === task.nodeId) {
      this.moves.delete(task);
    } else {
      this.moves.set(task, to);
    }
  }
}
