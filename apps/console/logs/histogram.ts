import type { LogLine } from './ring.ts';
import { millisecondsOf } from './time.ts';

/** The log levels, most severe first. Counts use the same order. */
export const LEVELS = ['E', 'W', 'I', 'D'] as const;
export type Level = (typeof LEVELS)[number];

/** Line counts per level in equal buckets that start at `fromMs`. */
export interface Histogram {
  readonly fromMs: number;
  readonly stepMs: number;
  /** One entry per bucket, with a count for each of `LEVELS`. */
  readonly bars: readonly (readonly number[])[];
}

/** A time range. `toMs` is exclusive. */
export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

const SECOND_MS = 1_000;
/** Round bucket sizes in seconds, up to one day. */
const STEPS_S = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 21_600, 43_200, 86_400];
const BARS_MAX = 60;

/** Counts lines per second on arrival, so that building the histogram does not scan the buffer. */
export class LevelCounts {
  readonly #seconds = new Map<number, number[]>();

  add({ tsNs, level }: Pick<LogLine, 'tsNs' | 'level'>): void {
    const second = Math.floor(millisecondsOf(tsNs) / SECOND_MS);
    // The line has no valid timestamp.
    if (!(second > 0)) {
      return;
    }
    const counts = this.#seconds.get(second) ?? [0, 0, 0, 0];
    const at = LEVELS.indexOf(level ?? 'I');
    counts[at] = (counts[at] ?? 0) + 1;
    this.#seconds.set(second, counts);
  }

  /** Drops the counts before a time, after the ring buffer has evicted those lines. */
  dropBefore(ms: number): void {
    for (const second of this.#seconds.keys()) {
      if (second < Math.floor(ms / SECOND_MS)) {
        this.#seconds.delete(second);
      }
    }
  }

  clear(): void {
    this.#seconds.clear();
  }

  /** Returns a histogram with at most 60 buckets, or `undefined` if nothing was counted. */
  toHistogram(): Histogram | undefined {
    let first = Number.POSITIVE_INFINITY;
    let last = Number.NEGATIVE_INFINITY;
    for (const second of this.#seconds.keys()) {
      first = Math.min(first, second);
      last = Math.max(last, second);
    }
    if (last < first) {
      return undefined;
    }
    const days = Math.ceil((last - first + 1) / (BARS_MAX - 1) / 86_400);
    const step = STEPS_S.find((each) => (last - first) / each < BARS_MAX - 1) ?? days * 86_400;
    const from = first - (first % step);
    const bars = Array.from({ length: Math.floor((last - from) / step) + 1 }, () => [0, 0, 0, 0]);
    for (const [second, counts] of this.#seconds) {
      const bar = bars[Math.floor((second - from) / step)];
      counts.forEach((count, at) => {
        if (bar !== undefined) {
          bar[at] = (bar[at] ?? 0) + count;
        }
      });
    }
    return { fromMs: from * SECOND_MS, stepMs: step * SECOND_MS, bars };
  }
}

/** A range of bars, given by the indexes of its edges. */
export type Edges = readonly [from: number, to: number];

export function edgesOf({ fromMs, stepMs, bars }: Histogram, range: TimeRange | undefined): Edges {
  if (range === undefined) {
    return [0, bars.length];
  }
  const clamp = (at: number): number => Math.max(0, Math.min(bars.length, at));
  return [
    clamp(Math.floor((range.fromMs - fromMs) / stepMs)),
    clamp(Math.ceil((range.toMs - fromMs) / stepMs)),
  ];
}

/** Returns the time range between two edges in either order, or `undefined` if it covers all bars. */
export function timeRangeOf({ fromMs, stepMs, bars }: Histogram, [a, b]: Edges): TimeRange | undefined {
  const from = Math.min(a, b);
  const to = Math.max(a, b);
  return from <= 0 && to >= bars.length
    ? undefined
    : { fromMs: fromMs + from * stepMs, toMs: fromMs + to * stepMs };
}

const MOVES: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowDown: -1,
  ArrowRight: 1,
  ArrowUp: 1,
  PageDown: -10,
  PageUp: 10,
  Home: Number.NEGATIVE_INFINITY,
  End: Number.POSITIVE_INFINITY,
};

/** Moves one edge for a key press, keeping at least one bar selected. Returns `undefined` for other keys. */
export function moveEdge([from, to]: Edges, side: 0 | 1, key: string, count: number): Edges | undefined {
  const by = MOVES[key];
  if (by === undefined) {
    return undefined;
  }
  return side === 0
    ? [Math.max(0, Math.min(to - 1, from + by)), to]
    : [from, Math.min(count, Math.max(from + 1, to + by))];
}
