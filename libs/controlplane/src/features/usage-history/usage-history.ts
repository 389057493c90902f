import { defined } from '@skep/kernel';

import { RESOLUTIONS, USAGE_METRICS, type UsageMetric, type UsageKind } from './layout.ts';
import { UsageSeries, bytesOfSeries, type PackedSteps, type TrendOptions } from './usage-series.ts';
import type { UsageSteps } from './usage-steps.ts';

/** Enough for 10,000 tasks of 500 nodes. */
const BYTES_MAX = 48 * 1024 * 1024;
/** A page of recent changes has few bytes per series, so their number determines how long it blocks. */
const PAGE_SERIES_MAX = 2000;
const DAY_MS = 86_400_000;
/** A task without a sample for this long has ended, and is evicted first. */
const ENDED_MS = 300_000;

/** A page of the history, as managers exchange it. */
export interface UsageChanges {
  /** The page has the steps that were complete at this time. */
  readonly untilMs: number;
  /** The start of the sender's cluster series, rounded down to ten minutes. Absent if that series is empty. */
  readonly beginMs?: number;
  /** Set if the sender loaded its history from disk and has not fetched it since. It may lack later steps. */
  readonly restoredUntilMs?: number;
  /** The number of metrics of each kind in the sender's version. */
  readonly widths: Readonly<Record<string, number>>;
  readonly series: readonly PackedSeries[];
  /** The cursor of the next page. Absent on the last page. */
  readonly next?: string;
}

interface PackedSeries {
  readonly key: string;
  readonly fine?: PackedSteps;
  readonly coarse?: PackedSteps;
}

type Coverage = 'longer' | 'same' | 'shorter';

export interface UsageRange {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly nowMs: number;
}

/**
 * In-memory time series of the last day's usage of the cluster, its nodes, services, routes and tasks. At the memory
 * limit, ended tasks are evicted first, oldest first, and then new tasks get no series. The other kinds evict running
 * tasks.
 */
export class UsageHistory {
  readonly #series = new Map<string, UsageSeries>();
  readonly #bytesMax: number;
  #bytes = 0;
  /** Keys of ended tasks. The one that ended first is last. */
  #ended: string[] = [];
  /** IDs of the other tasks, newest last. Cached, because thousands of new services may each need an eviction. */
  #runningTasks: string[] = [];

  constructor(bytesMax: number = BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    return this.#series.size;
  }

  record(kind: UsageKind, id: string, atMs: number, values: ArrayLike<number>): void {
    this.#seriesOf(kind, id)?.record(atMs, values);
  }

  /** Drops series that are older than a day, and marks ended tasks for eviction. Call it periodically. */
  prune(nowMs: number): void {
    const ended: { readonly key: string; readonly untilMs: number }[] = [];
    for (const [key, series] of this.#series) {
      const { kind, untilMs } = series;
      if (untilMs < nowMs - DAY_MS - RESOLUTIONS[kind][1].stepMs) {
        this.#drop(key);
      } else if (kind === 'task' && untilMs < nowMs - ENDED_MS) {
        ended.push({ key, untilMs });
      }
    }
    this.#ended = ended.sort((a, b) => b.untilMs - a.untilMs).map(({ key }) => key);
    this.#runningTasks = [];
  }

  /** Returns the finest steps that cover the range, or undefined if there is no series. */
  read(kind: UsageKind, id: string, { fromMs, untilMs, nowMs }: UsageRange): UsageSteps | undefined {
    const [fine] = RESOLUTIONS[kind];
    const fineSpanMs = (fine.steps - 1) * fine.stepMs;
    return this.#series.get(keyOf(kind, id))?.read(fromMs >= nowMs - fineSpanMs ? 0 : 1, fromMs, untilMs);
  }

  /** Returns one metric of the last hour in a few steps, or undefined if there is no series. */
  trend(
    kind: UsageKind,
    id: string,
    name: UsageMetric,
    options: TrendOptions,
  ): (number | null)[] | undefined {
    const metric = USAGE_METRICS[kind].findIndex((each) => each === name);
    return metric < 0 ? undefined : this.#series.get(keyOf(kind, id))?.trend(metric, options);
  }

  idsOf(kind: UsageKind): string[] {
    const start = keyOf(kind, '');
    return [...this.#series.keys()]
      .filter((key) => key.startsWith(start))
      .map((key) => key.slice(start.length));
  }

  /** Returns up to about `bytesMax` of the steps that ended after `sinceMs`, starting after the series key `after`. */
  changes(
    { sinceMs, after = '' }: { readonly sinceMs: number; readonly after?: string | undefined },
    { nowMs, bytesMax }: { readonly nowMs: number; readonly bytesMax: number },
  ): UsageChanges {
    const widths = Object.fromEntries(
      Object.entries(USAGE_METRICS).map(([kind, names]) => [kind, names.length]),
    );
    const head = defined<Omit<UsageChanges, 'series' | 'next'>>({
      untilMs: nowMs,
      beginMs: this.#beginMs,
      widths,
    });
    const packed: PackedSeries[] = [];
    let bytes = 0;
    for (const key of [...this.#series.keys()].filter((one) => one > after).sort()) {
      const fine = this.#series.get(key)?.pack(0, sinceMs, nowMs);
      const coarse = this.#series.get(key)?.pack(1, sinceMs, nowMs);
      if (fine !== undefined || coarse !== undefined) {
        packed.push({ key, ...(fine && { fine }), ...(coarse && { coarse }) });
        bytes += key.length + (fine?.codes.byteLength ?? 0) + (coarse?.codes.byteLength ?? 0);
      }
      if (bytes >= bytesMax || packed.length >= PAGE_SERIES_MAX) {
        return { ...head, series: packed, next: key };
      }
    }
    return { ...head, series: packed };
  }

  /** Merges a page from another manager. Ignores kinds that this version does not know. */
  merge({ series, widths }: UsageChanges): void {
    for (const { key, fine, coarse } of series) {
      const [kind, id] = parseKey(key);
      const width = widths[kind ?? ''] ?? 0;
      const target = kind === undefined || width <= 0 ? undefined : this.#seriesOf(kind, id);
      if (coarse !== undefined) {
        target?.unpack(1, coarse, width);
      }
      if (fine !== undefined) {
        target?.unpack(0, fine, width);
      }
    }
  }

  /** Compares how far back this history and that of another manager go. A difference of one coarse step is normal. */
  compareCoverage({ beginMs = Number.POSITIVE_INFINITY }: Pick<UsageChanges, 'beginMs'>): Coverage {
    // NaN if both are empty.
    const differenceMs = beginMs - (this.#beginMs ?? Number.POSITIVE_INFINITY);
    const [, { stepMs }] = RESOLUTIONS.cluster;
    return differenceMs > stepMs ? 'longer' : differenceMs < -stepMs ? 'shorter' : 'same';
  }

  get #beginMs(): number | undefined {
    const [id] = this.idsOf('cluster');
    return id === undefined ? undefined : this.#series.get(keyOf('cluster', id))?.beginMs;
  }

  #seriesOf(kind: UsageKind, id: string): UsageSeries | undefined {
    const key = keyOf(kind, id);
    const existing = this.#series.get(key);
    if (existing !== undefined || !this.#evictFor(kind)) {
      return existing;
    }
    const series = new UsageSeries(kind);
    this.#series.set(key, series);
    this.#bytes += bytesOfSeries(kind);
    return series;
  }

  #evictFor(kind: UsageKind): boolean {
    const isFull = (): boolean => this.#bytes + bytesOfSeries(kind) > this.#bytesMax;
    while (isFull() && this.#ended.length > 0) {
      this.#drop(this.#ended.pop() ?? '');
    }
    while (isFull() && kind !== 'task') {
      if (this.#runningTasks.length === 0) {
        this.#runningTasks = this.idsOf('task');
      }
      const newest = this.#runningTasks.pop();
      if (newest === undefined) {
        break;
      }
      this.#drop(keyOf('task', newest));
    }
    return !isFull();
  }

  #drop(key: string): void {
    const series = this.#series.get(key);
    if (series !== undefined) {
      this.#series.delete(key);
      this.#bytes -= bytesOfSeries(series.kind);
    }
  }
}

function keyOf(kind: UsageKind, id: string): string {
  return `${kind}/${id}`;
}

function parseKey(key: string): [UsageKind | undefined, string] {
  const slash = key.indexOf('/');
  const kind = key.slice(0, slash);
  return [Object.hasOwn(USAGE_METRICS, kind) ? (kind as UsageKind) : undefined, key.slice(slash + 1)];
}
