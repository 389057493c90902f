import type { Clock } from '@skep/kernel';
import {
  HOST_METRICS,
  TASK_METRICS,
  unpackMetrics,
  type HostMetrics,
  type TaskMetrics,
  type UsageReport,
  type WireDenial,
} from '@skep/wire';

import {
  EXPIRY_INTERVALS,
  RouteTrafficCache,
  type NodeRequests,
  type RouteTraffic,
} from './route-traffic.ts';

const INTERVAL_MIN_MS = 10_000;
const INTERVAL_MAX_MS = 60_000;
/** The interval grows with the task count. A sample costs the node about 0.2 ms per task, and the leader far less. */
const INTERVAL_PER_NODE_TASK_MS = 20;
const INTERVAL_PER_CLUSTER_TASK_MS = 0.2;

/** The per-second rates of the counters in `F`. */
type PerSecond<F> = { readonly [Name in keyof F as Name extends `${string}Total` ? Name : never]?: number };

export interface Measured<F> {
  /** The arrival time, by the leader's clock. */
  readonly atMs: number;
  readonly everyMs: number;
  readonly figures: F;
  /** The rate of each `...Total` counter since the previous sample. Absent without a previous value. */
  readonly perSecond: PerSecond<F>;
}

/** The latest resource usage of nodes and tasks, and the traffic of routes. Undefined means unknown. */
export interface UsageView {
  node(nodeId: string): Measured<HostMetrics> | undefined;
  task(nodeId: string, taskId: string): Measured<TaskMetrics> | undefined;
  route(routeId: string): RouteTraffic | undefined;
  requests(nodeId: string, routeIds: readonly string[]): NodeRequests | undefined;
  denials?(nodeId: string): readonly WireDenial[] | undefined;
}

export interface ReadsUsage {
  /** Returns the current resource usage that nodes and tasks report to the leader. Empty on a follower. */
  usage(): UsageView;
}

interface Sample {
  readonly atMs: number;
  /** The arrival time by the monotonic clock, for expiry. */
  readonly receivedMs: number;
  readonly everyMs: number;
  readonly host: HostMetrics;
  readonly report: UsageReport;
  /** The row of each task ID, built lazily. */
  rows: ReadonlyMap<string, number> | undefined;
}

/**
 * The leader's in-memory cache of usage reports. It holds the last two of each node, still packed. A new leader starts
 * empty.
 */
export class UsageCache implements UsageView {
  readonly #samples = new Map<string, { readonly last: Sample; readonly before: Sample | undefined }>();
  readonly routes = new RouteTrafficCache();
  readonly #clock: Clock;
  #taskCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the reporting interval for a node with this many tasks. It bounds the CPU cost of sampling. */
  intervalMs(nodeTasks = 0): number {
    const targetMs = Math.max(
      nodeTasks * INTERVAL_PER_NODE_TASK_MS,
      this.#taskCount * INTERVAL_PER_CLUSTER_TASK_MS,
    );
    // Rounded up to a step, so that small changes in the task count have no effect.
    return Math.min(INTERVAL_MAX_MS, Math.max(1, Math.ceil(targetMs / INTERVAL_MIN_MS)) * INTERVAL_MIN_MS);
  }

  /** Stores a report and returns the node's next reporting interval. */
  record(nodeId: string, report: UsageReport): number {
    const before = this.#samples.get(nodeId)?.last;
    this.#taskCount += report.taskIds.length - (before?.report.taskIds.length ?? 0);
    const everyMs = this.intervalMs(report.taskIds.length);
    const host = unpackMetrics(HOST_METRICS, report.host);
    const times = { atMs: this.#clock.nowMs(), receivedMs: this.#clock.monotonicMs(), everyMs };
    this.#samples.set(nodeId, { last: { ...times, host, report, rows: undefined }, before });
    this.routes.record(nodeId, {
      ...times,
      atSeconds: host.atSeconds ?? 0,
      routes: report.routes,
      latency: report.latency,
    });
    return everyMs;
  }

  forget(nodeId: string): void {
    this.#taskCount -= this.#samples.get(nodeId)?.last.report.taskIds.length ?? 0;
    this.#samples.delete(nodeId);
    this.routes.forget(nodeId);
  }

  clear(): void {
    this.#samples.clear();
    this.routes.clear();
    this.#taskCount = 0;
  }

  node(nodeId: string): Measured<HostMetrics> | undefined {
    return this.#measured(nodeId, ({ host }) => host);
  }

  task(nodeId: string, taskId: string): Measured<TaskMetrics> | undefined {
    return this.#measured(nodeId, (sample) => {
      const { taskIds, tasks } = sample.report;
      sample.rows ??= new Map(taskIds.map((id, index) => [id, index]));
      const index = sample.rows.get(taskId);
      return index === undefined
        ? undefined
        : unpackMetrics(TASK_METRICS, tasks, { index, count: taskIds.length });
    });
  }

  route(routeId: string): RouteTraffic | undefined {
    return this.routes.route(routeId, this.#clock.monotonicMs());
  }

  requests(nodeId: string, routeIds: readonly string[]): NodeRequests | undefined {
    return this.routes.requests(nodeId, routeIds);
  }

  denials(nodeId: string): readonly WireDenial[] | undefined {
    return this.node(nodeId) && this.#samples.get(nodeId)?.last.report.denials;
  }

  #measured<F extends object>(
    nodeId: string,
    read: (sample: Sample) => F | undefined,
  ): Measured<F> | undefined {
    const samples = this.#samples.get(nodeId);
    if (samples === undefined) {
      return undefined;
    }
    const { last, before } = samples;
    const { atMs, everyMs } = last;
    const isOld = this.#clock.monotonicMs() - last.receivedMs > EXPIRY_INTERVALS * everyMs;
    const figures = isOld ? undefined : read(last);
    if (figures === undefined) {
      return undefined;
    }
    const seconds = (last.host.atSeconds ?? 0) - (before?.host.atSeconds ?? Number.POSITIVE_INFINITY);
    const earlier = before === undefined || seconds <= 0 ? undefined : read(before);
    return { atMs, everyMs, figures, perSecond: ratesOf(figures, earlier, seconds) };
  }
}

/** Returns the counter rates. A counter that has decreased was reset, so it has no rate. */
function ratesOf<F extends object>(current: F, earlier: F | undefined, seconds: number): PerSecond<F> {
  const rates: Record<string, number> = {};
  if (earlier !== undefined) {
    // Hot path: runs for every task every few seconds, so it allocates no arrays.
    for (const name in current) {
      const value: unknown = current[name];
      const last: unknown = earlier[name];
      if (name.endsWith('Total') && typeof value === 'number' && typeof last === 'number' && value >= last) {
        rates[name] = (value - last) / seconds;
      }
    }
  }
  return rates;
}
