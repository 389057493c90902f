import type { Node } from '@skep/model';
import type { ReadTx } from '@skep/store';

import type { UsageView } from '../../cluster/dispatcher/nodes/usage-cache.ts';
import { hostUsage } from './host-usage.ts';
import { USAGE_METRICS, type UsageMetric, type UsageKind } from './layout.ts';
import type { UsageHistory } from './usage-history.ts';

export const CLUSTER_SERIES_ID = 'all';

type MeasuredTask = NonNullable<ReturnType<UsageView['task']>>;

/** The metrics that are read for a task. Its series stores only those in {@link USAGE_METRICS}, which come first. */
const TASK_METRICS = [...USAGE_METRICS.task, 'cpusThrottled'] as const;

/** Accessors for these metrics. Each sample reads thousands of tasks, so it allocates no object per task. */
const READ: Readonly<Record<(typeof TASK_METRICS)[number], (measured: MeasuredTask) => number | undefined>> =
  {
    cpusUsed: ({ perSecond }) => perSecond.cpuSecondsTotal,
    memoryUsedBytes: ({ figures }) => figures.memoryBytes,
    receivedBytesPerSecond: ({ perSecond }) => perSecond.receivedBytesTotal,
    sentBytesPerSecond: ({ perSecond }) => perSecond.sentBytesTotal,
    readBytesPerSecond: ({ perSecond }) => perSecond.readBytesTotal,
    writtenBytesPerSecond: ({ perSecond }) => perSecond.writtenBytesTotal,
    cpusThrottled: ({ perSecond }) => perSecond.throttledSecondsTotal,
  };
const READERS = TASK_METRICS.map((name) => READ[name]);

/** Services that are written between two yields. */
const SERVICE_BATCH_SIZE = 500;

/**
 * One sample of the whole cluster, written to the history node by node. Services and the cluster have their own series
 * of sums, which therefore still include tasks that were removed later.
 */
export class UsageSample {
  readonly #history: UsageHistory;
  readonly #atMs: number;
  readonly #services = new Map<string, Aggregate>();
  readonly #cluster = new Aggregate(USAGE_METRICS.cluster);
  /** Scratch buffer that is reused for each task. */
  readonly #task = new Float64Array(TASK_METRICS.length);

  constructor(history: UsageHistory, atMs: number) {
    this.#history = history;
    this.#atMs = atMs;
  }

  add(tx: ReadTx, usage: UsageView, node: Node): void {
    const measured = usage.node(node.id);
    if (measured === undefined) {
      return;
    }
    const nodeUsage: Readonly<Partial<Record<UsageMetric, number | undefined>>> = hostUsage(measured) ?? {};
    const values = USAGE_METRICS.node.map((name) => nodeUsage[name] ?? Number.NaN);
    this.#cluster.add(values);
    this.#history.record('node', node.id, this.#atMs, values);
    for (const task of tx.tasksByNode(node.id)) {
      const used =
        task.status.state === 'running' && task.oneOff === undefined
          ? usage.task(node.id, task.id)
          : undefined;
      if (used !== undefined) {
        for (let metric = 0; metric < READERS.length; metric += 1) {
          this.#task[metric] = READERS[metric]?.(used) ?? Number.NaN;
        }
        this.#history.record('task', task.id, this.#atMs, this.#task);
        this.#serviceOf(task.serviceId).add(this.#task);
      }
    }
  }

  /** Writes the sums. Yields between batches, so that the caller can let the event loop run. */
  *finish(): Generator<undefined, void> {
    if (this.#cluster.count > 0) {
      this.#record('cluster', CLUSTER_SERIES_ID, (name) => this.#cluster.total(name));
    }
    let written = 0;
    for (const [id, sum] of this.#services) {
      written += 1;
      if (written % SERVICE_BATCH_SIZE === 0) {
        yield;
      }
      this.#record('service', id, (name) => {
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

  #serviceOf(id: string): Aggregate {
    const existing = this.#services.get(id);
    if (existing !== undefined) {
      return existing;
    }
    const sum = new Aggregate(TASK_METRICS);
    this.#services.set(id, sum);
    return sum;
  }

  #record(kind: UsageKind, id: string, read: (name: UsageMetric) => number): void {
    const values = USAGE_METRICS[kind].map((name) => read(name));
    this.#history.record(kind, id, this.#atMs, values);
  }
}

/** The sum and the maximum of each metric. They are NaN if no value was known. */
class Aggregate {
  readonly #names: readonly UsageMetric[];
  readonly #totals: Float64Array;
  readonly #largest: Float64Array;
  count = 0;

  constructor(names: readonly UsageMetric[]) {
    this.#names = names;
    this.#totals = new Float64Array(names.length).fill(Number.NaN);
    this.#largest = new Float64Array(names.length).fill(Number.NaN);
  }

  /** Adds values in the order of the names. NaN is unknown. */
  add(values: ArrayLike<number>): void {
    this.count += 1;
    for (let metric = 0; metric < this.#names.length; metric += 1) {
      const value = values[metric] ?? Number.NaN;
      if (!Number.isNaN(value)) {
        this.#totals[metric] = value + (this.#totals[metric] || 0);
        this.#largest[metric] = Math.max(value, this.#largest[metric] || 0);
      }
    }
  }

  total(name: UsageMetric): number {
    return this.#totals[this.#names.indexOf(name)] ?? Number.NaN;
  }

  largest(name: UsageMetric): number {
    return this.#largest[this.#names.indexOf(name)] ?? Number.NaN;
  }
}
