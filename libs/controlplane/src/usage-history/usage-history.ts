import { defined } from '@skep/kernel';

import { LEVELS, USAGE_FIGURES, type UsageFigure, type UsageKind } from './shapes.ts';
import { UsageSeries, bytesOfSeries, type PackedSteps, type TrendWanted } from './usage-series.ts';
import type { UsageSteps } from './usage-steps.ts';

/** Enough for 10,000 tasks of 500 nodes. */
const BYTES_MAX = 48 * 1024 * 1024;
const DAY_MS = 86_400_000;
/** A task that was not measured for so long has ended, and is the first to make room. */
const ENDED_MS = 300_000;

/** Some of the history, as managers tell it one another. */
export interface UsageChanges {
  /** Steps that were over then are told. */
  readonly untilMs: number;
  /** Since when the writer knows what the cluster used, to ten minutes; left out when it knows nothing of it. */
  readonly beginMs?: number;
  /** Number of figures of each kind, as the writer's version has them. */
  readonly widths: Readonly<Record<string, number>>;
  readonly series: readonly PackedSeries[];
  /** Where the rest begins; left out at the end. */
  readonly next?: string;
}

interface PackedSeries {
  readonly key: string;
  readonly fine?: PackedSteps;
  readonly coarse?: PackedSteps;
}

type Reach = 'longer' | 'same' | 'shorter';

export interface UsageWanted {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly nowMs: number;
}

/**
 * What the cluster, its nodes, services and tasks have used in the last day, in memory that does not grow beyond a limit. At
 * the limit tasks lose their history: first those that ended, the longest ago first; then new ones get none. Nodes and
 * services take the place of tasks.
 */
export class UsageHistory {
  readonly #series = new Map<string, UsageSeries>();
  readonly #bytesMax: number;
  #bytes = 0;
  /** Keys of ended tasks, the longest ended last. */
  #ended: string[] = [];
  /** Ids of the other tasks, the newest last: looked for once when thousands of services want room. */
  #others: string[] = [];

  constructor(bytesMax: number = BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Number of things that have a history. */
  get size(): number {
    return this.#series.size;
  }

  take(kind: UsageKind, id: string, atMs: number, values: ArrayLike<number>): void {
    this.#seriesOf(kind, id)?.take(atMs, values);
  }

  /** To be called now and then: what is older than a day goes, and tasks that ended are the next to make room. */
  tidy(nowMs: number): void {
    const ended: { readonly key: string; readonly untilMs: number }[] = [];
    for (const [key, series] of this.#series) {
      const { kind, untilMs } = series;
      if (untilMs < nowMs - DAY_MS - LEVELS[kind][1].stepMs) {
        this.#drop(key);
      } else if (kind === 'task' && untilMs < nowMs - ENDED_MS) {
        ended.push({ key, untilMs });
      }
    }
    this.#ended = ended.sort((a, b) => b.untilMs - a.untilMs).map(({ key }) => key);
    this.#others = [];
  }

  /** In the finest steps that reach back so far; undefined when nothing is kept of it. */
  read(kind: UsageKind, id: string, { fromMs, untilMs, nowMs }: UsageWanted): UsageSteps | undefined {
    const [fine] = LEVELS[kind];
    const reachMs = (fine.steps - 1) * fine.stepMs;
    return this.#series.get(keyOf(kind, id))?.read(fromMs >= nowMs - reachMs ? 0 : 1, fromMs, untilMs);
  }

  /** One figure in a few steps of the last hour; undefined when nothing is kept of it. */
  trend(kind: UsageKind, id: string, name: UsageFigure, wanted: TrendWanted): (number | null)[] | undefined {
    const figure = USAGE_FIGURES[kind].findIndex((each) => each === name);
    return figure < 0 ? undefined : this.#series.get(keyOf(kind, id))?.trend(figure, wanted);
  }

  /** Ids of all of a kind that have a history. */
  idsOf(kind: UsageKind): string[] {
    const start = keyOf(kind, '');
    return [...this.#series.keys()]
      .filter((key) => key.startsWith(start))
      .map((key) => key.slice(start.length));
  }

  /** Steps that ended after `sinceMs`, of the things after `after`, until there are `bytesMax` of them. */
  changes(
    { sinceMs, after = '' }: { readonly sinceMs: number; readonly after?: string | undefined },
    { nowMs, bytesMax }: { readonly nowMs: number; readonly bytesMax: number },
  ): UsageChanges {
    const widths = Object.fromEntries(
      Object.entries(USAGE_FIGURES).map(([kind, names]) => [kind, names.length]),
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
      if (bytes >= bytesMax) {
        return { ...head, series: packed, next: key };
      }
    }
    return { ...head, series: packed };
  }

  /** Takes what another manager told. Kinds that this version does not know are passed over. */
  merge({ series, widths }: UsageChanges): void {
    for (const { key, fine, coarse } of series) {
      const [kind, id] = partsOf(key);
      const width = widths[kind ?? ''] ?? 0;
      const own = kind === undefined || width <= 0 ? undefined : this.#seriesOf(kind, id);
      if (coarse !== undefined) {
        own?.unpack(1, coarse, width);
      }
      if (fine !== undefined) {
        own?.unpack(0, fine, width);
      }
    }
  }

  /** Whether it reaches further back than that of another manager, or less far. The two may always end a step apart. */
  reachBeside({ beginMs = Number.POSITIVE_INFINITY }: Pick<UsageChanges, 'beginMs'>): Reach {
    // Not a number when neither knows anything.
    const apartMs = beginMs - (this.#beginMs ?? Number.POSITIVE_INFINITY);
    const [, { stepMs }] = LEVELS.cluster;
    return apartMs > stepMs ? 'longer' : apartMs < -stepMs ? 'shorter' : 'same';
  }

  get #beginMs(): number | undefined {
    const [id] = this.idsOf('cluster');
    return id === undefined ? undefined : this.#series.get(keyOf('cluster', id))?.beginMs;
  }

  #seriesOf(kind: UsageKind, id: string): UsageSeries | undefined {
    const key = keyOf(kind, id);
    const known = this.#series.get(key);
    if (known !== undefined || !this.#makeRoom(kind)) {
      return known;
    }
    const series = new UsageSeries(kind);
    this.#series.set(key, series);
    this.#bytes += bytesOfSeries(kind);
    return series;
  }

  #makeRoom(kind: UsageKind): boolean {
    const isFull = (): boolean => this.#bytes + bytesOfSeries(kind) > this.#bytesMax;
    while (isFull() && this.#ended.length > 0) {
      this.#drop(this.#ended.pop() ?? '');
    }
    while (isFull() && kind !== 'task') {
      if (this.#others.length === 0) {
        this.#others = this.idsOf('task');
      }
      const newest = this.#others.pop();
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

function partsOf(key: string): [UsageKind | undefined, string] {
  const slash = key.indexOf('/');
  const kind = key.slice(0, slash);
  return [Object.hasOwn(USAGE_FIGURES, kind) ? (kind as UsageKind) : undefined, key.slice(slash + 1)];
}
