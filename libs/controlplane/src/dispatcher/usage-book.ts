import type { Clock } from '@skep/kernel';
import {
  HOST_METRICS,
  TASK_METRICS,
  unpackMetrics,
  type HostMetrics,
  type TaskMetrics,
  type UsageReport,
} from '@skep/wire';

/** Nodes are asked no more often than this, and no more seldom than the last. */
const PACE_MIN_MS = 10_000;
const PACE_MAX_MS = 60_000;
/** What the tasks add: measuring one costs its node about 0.2 ms, and taking its figures costs the leader far less. */
const PACE_PER_TASK_OF_NODE_MS = 20;
const PACE_PER_TASK_OF_CLUSTER_MS = 0.2;
/** After so many paces without a report nobody knows any more. */
const FRESH_PACES = 3;

/** Those that grow, by the name of their growth per second. */
type PerSecond<F> = { readonly [Name in keyof F as Name extends `${string}Total` ? Name : never]?: number };

/** What was measured last. */
export interface Measured<F> {
  /** When it came, in the leader's time. */
  readonly atMs: number;
  /** When the next one can be expected. */
  readonly everyMs: number;
  readonly figures: F;
  /** Growth of each `...Total` since the measurement before; left out where there is none to compare with. */
  readonly perSecond: PerSecond<F>;
}

/** The latest use of nodes and tasks. What is missing is not known. */
export interface UsageView {
  node(nodeId: string): Measured<HostMetrics> | undefined;
  task(nodeId: string, taskId: string): Measured<TaskMetrics> | undefined;
}

interface Page {
  readonly atMs: number;
  /** The same by the steady clock, for the age. */
  readonly cameMs: number;
  readonly everyMs: number;
  readonly host: HostMetrics;
  readonly report: UsageReport;
  /** Made when it is first asked for. */
  rows: ReadonlyMap<string, number> | undefined;
}

/**
 * The leader's book of what nodes have told of their use: the last two reports of each, packed as they came, and nothing
 * on disk. A new leader begins an empty one.
 */
export class UsageBook implements UsageView {
  readonly #pages = new Map<string, { readonly last: Page; readonly before: Page | undefined }>();
  readonly #clock: Clock;
  #taskCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The pace for a node with so many tasks: what it costs grows no faster than the work. */
  paceMs(nodeTasks = 0): number {
    const wishMs = Math.max(
      nodeTasks * PACE_PER_TASK_OF_NODE_MS,
      this.#taskCount * PACE_PER_TASK_OF_CLUSTER_MS,
    );
    // In whole steps, so that a task more or less changes nothing.
    return Math.min(PACE_MAX_MS, Math.max(1, Math.ceil(wishMs / PACE_MIN_MS)) * PACE_MIN_MS);
  }

  /** Takes a report, and answers the pace that the node should go on with. */
  take(nodeId: string, report: UsageReport): number {
    const before = this.#pages.get(nodeId)?.last;
    this.#taskCount += report.taskIds.length - (before?.report.taskIds.length ?? 0);
    const everyMs = this.paceMs(report.taskIds.length);
    const host = unpackMetrics(HOST_METRICS, report.host);
    this.#pages.set(nodeId, {
      last: {
        atMs: this.#clock.nowMs(),
        cameMs: this.#clock.monotonicMs(),
        everyMs,
        host,
        report,
        rows: undefined,
      },
      before,
    });
    return everyMs;
  }

  forget(nodeId: string): void {
    this.#taskCount -= this.#pages.get(nodeId)?.last.report.taskIds.length ?? 0;
    this.#pages.delete(nodeId);
  }

  clear(): void {
    this.#pages.clear();
    this.#taskCount = 0;
  }

  node(nodeId: string): Measured<HostMetrics> | undefined {
    return this.#measured(nodeId, ({ host }) => host);
  }

  task(nodeId: string, taskId: string): Measured<TaskMetrics> | undefined {
    return this.#measured(nodeId, (page) => {
      const { taskIds, tasks } = page.report;
      page.rows ??= new Map(taskIds.map((id, index) => [id, index]));
      const index = page.rows.get(taskId);
      return index === undefined
        ? undefined
        : unpackMetrics(TASK_METRICS, tasks, { index, count: taskIds.length });
    });
  }

  #measured<F extends object>(nodeId: string, read: (page: Page) => F | undefined): Measured<F> | undefined {
    const pages = this.#pages.get(nodeId);
    if (pages === undefined) {
      return undefined;
    }
    const { last, before } = pages;
    const { atMs, everyMs } = last;
    const isOld = this.#clock.monotonicMs() - last.cameMs > FRESH_PACES * everyMs;
    const figures = isOld ? undefined : read(last);
    if (figures === undefined) {
      return undefined;
    }
    const seconds = (last.host.atSeconds ?? 0) - (before?.host.atSeconds ?? Number.POSITIVE_INFINITY);
    const earlier = before === undefined || seconds <= 0 ? undefined : read(before);
    return { atMs, everyMs, figures, perSecond: growth(figures, earlier, seconds) };
  }
}

/** A counter that has become smaller began anew: its growth is not known. */
function growth<F extends object>(now: F, earlier: F | undefined, seconds: number): PerSecond<F> {
  const grown: Record<string, number> = {};
  if (earlier !== undefined) {
    // Every task of the cluster comes by here every few seconds: no lists on the way.
    for (const name in now) {
      const value: unknown = now[name];
      const last: unknown = earlier[name];
      if (name.endsWith('Total') && typeof value === 'number' && typeof last === 'number' && value >= last) {
        grown[name] = (value - last) / seconds;
      }
    }
  }
  return grown;
}
