import type { Node } from '@skep/model';
import type { ReadTx } from '@skep/store';

import type { UsageView } from '../dispatcher/usage-book.ts';
import { hostUsage } from './host-usage.ts';
import { USAGE_FIGURES, type UsageFigure, type UsageKind } from './shapes.ts';
import type { UsageHistory } from './usage-history.ts';

/** The ID of the cluster's series. */
export const WHOLE = 'all';

type MeasuredTask = NonNullable<ReturnType<UsageView['task']>>;

/** The metrics that are read for a task. Its series stores only those in {@link USAGE_METRICS}, which come first. */
const OF_TASK = [...USAGE_FIGURES.task, 'cpusThrottled'] as const;

/** Accessors for these metrics. Each sample reads thousands of tasks, so it allocates no object per task. */
const READ: Readonly<Record<(typeof OF_TASK)[number], (measured: MeasuredTask) => number | undefined>> = {
  cpusUsed: ({ perSecond }) => perSecond.cpuSecondsTotal,
  memoryUsedBytes: ({ figures }) => figures.memoryBytes,
  receivedBytesPerSecond: ({ perSecond }) => perSecond.receivedBytesTotal,
  sentBytesPerSecond: ({ perSecond }) => perSecond.sentBytesTotal,
  readBytesPerSecond: ({ perSecond }) => perSecond.readBytesTotal,
  writtenBytesPerSecond: ({ perSecond }) => perSecond.writtenBytesTotal,
  cpusThrottled: ({ perSecond }) => perSecond.throttledSecondsTotal,
};
const READERS = OF_TASK.map((name) => READ[name]);

/** Services that are written between two yields. */
const SERVICES_AT_ONCE = 500;

/**
 * One sample of the whole cluster, written to the history node by node. Services and the cluster have their own series
 * of sums, which therefore still include tasks that were removed later.
 */
export class UsageSample {
  readonly #history: UsageHistory;
  readonly #atMs: number;
  readonly #services = new Map<string, Sum>();
  readonly #cluster = new Sum(USAGE_FIGURES.cluster);
  /** Scratch buffer that is reused for each task. */
  readonly #task = new Float64Array(OF_TASK.length);

  constructor(history: UsageHistory, atMs: number) {
    this.#history = history;
    this.#atMs = atMs;
  }

  add(tx: ReadTx, usage: UsageView, node: Node): void {
    const measured = usage.node(node.id);
    if (measured === undefined) {
      return;
    }
    const use: Readonly<Partial<Record<UsageFigure, number | undefined>>> = hostUsage(measured) ?? {};
    const values = USAGE_FIGURES.node.map((name) => use[name] ?? Number.NaN);
    this.#cluster.add(values);
    this.#history.take('node', node.id, this.#atMs, values);
    for (const task of tx.tasksByNode(node.id)) {
      const used = task.status.state === 'running' ? usage.task(node.id, task.id) : undefined;
      if (used !== undefined) {
        for (let figure = 0; figure < READERS.length; figure += 1) {
          this.#task[figure] = READERS[figure]?.(used) ?? Number.NaN;
        }
        this.#history.take('task', task.id, this.#atMs, this.#task);
        this.#serviceOf(task.serviceId).add(this.#task);
      }
    }
  }

  /** Writes the sums. Yields between batches, so that the caller can let the event loop run. */
  *finish(): Generator<undefined, void> {
    if (this.#cluster.count > 0) {
      this.#take('cluster', WHOLE, (name) => this.#cluster.total(name));
    }
    let written = 0;
    for (const [id, sum] of this.#services) {
      written += 1;
      if (written % SERVICES_AT_ONCE === 0) {
        yield;
      }
      this.#take('service', id, (name) => {
        switch (name) {
          case 'tasks':
            return sum.count;
          case 'cpusUsedByLargest':
            return sum.largest('cpusUsed');
          case 'memoryUsedBytesByLargest':
            return sum.largest('memoryUsedBytes');
          default:
            return sum.total(name);
        }
      });
    }
  }

  #serviceOf(id: string): Sum {
    const known = this.#services.get(id);
    if (known !== undefined) {
      return known;
    }
    const sum = new Sum(OF_TASK);
    this.#services.set(id, sum);
    return sum;
  }

  #take(kind: UsageKind, id: string, read: (name: UsageFigure) => number): void {
    const values = USAGE_FIGURES[kind].map((name) => read(name));
    this.#history.take(kind, id, this.#atMs, values);
  }
}

/** The sum and the maximum of each metric. They are NaN if no value was known. */
class Sum {
  readonly #names: readonly UsageFigure[];
  readonly #totals: Float64Array;
  readonly #largest: Float64Array;
  count = 0;

  constructor(names: readonly UsageFigure[]) {
    this.#names = names;
    this.#totals = new Float64Array(names.length).fill(Number.NaN);
    this.#largest = new Float64Array(names.length).fill(Number.NaN);
  }

  /** Adds values in the order of the names. NaN is unknown. */
  add(values: ArrayLike<number>): void {
    this.count += 1;
    for (let figure = 0; figure < this.#names.length; figure += 1) {
      const value = values[figure] ?? Number.NaN;
      if (!Number.isNaN(value)) {
        this.#totals[figure] = value + (this.#totals[figure] || 0);
        this.#largest[figure] = Math.max(value, this.#largest[figure] || 0);
      }
    }
  }

  total(name: UsageFigure): number {
    return this.#totals[this.#names.indexOf(name)] ?? Number.NaN;
  }

  largest(name: UsageFigure): number {
    return this.#largest[this.#names.indexOf(name)] ?? Number.NaN;
  }
}
