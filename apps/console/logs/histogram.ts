import type { ShownLine } from './ring.ts';
import { millisecondsOf } from './time.ts';

/** The levels in the order of their counts, the gravest first. */
export const LEVELS = ['E', 'W', 'I', 'D'] as const;
export type Level = (typeof LEVELS)[number];

/** Lines per level in steps of equal length, from `fromMs` on. */
export interface Histogram {
  readonly fromMs: number;
  readonly stepMs: number;
  /** One entry for each step, with a count for each of `LEVELS`. */
  readonly bars: readonly (readonly number[])[];
}

/** Part of the time, from `fromMs` up to `toMs`, exclusive. */
export interface Cut {
  readonly fromMs: number;
  readonly toMs: number;
}

const SECOND_MS = 1_000;
/** Lengths that people count in, in seconds: up to a minute, an hour, a day. */
const STEPS_S = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 21_600, 43_200, 86_400];
const BARS_MAX = 60;

/** Counts lines by second as they come, so that a histogram of 200,000 of them needs none of them. */
export class LevelCounts {
  readonly #seconds = new Map<number, number[]>();

  add({ tsNs, level }: Pick<ShownLine, 'tsNs' | 'level'>): void {
    const second = Math.floor(millisecondsOf(tsNs) / SECOND_MS);
    // A line whose time is not known.
    if (!(second > 0)) {
      return;
    }
    const counts = this.#seconds.get(second) ?? [0, 0, 0, 0];
    const at = LEVELS.indexOf(level ?? 'I');
    counts[at] = (counts[at] ?? 0) + 1;
    this.#seconds.set(second, counts);
  }

  /** Drops what lies before a time: lines that are no longer kept. */
  forgetBefore(ms: number): void {
    for (const second of this.#seconds.keys()) {
      if (second < Math.floor(ms / SECOND_MS)) {
        this.#seconds.delete(second);
      }
    }
  }

  clear(): void {
    this.#seconds.clear();
  }

  /** At most 60 steps over all that was counted; undefined when nothing was. */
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

/** A part of the histogram by the edges between its bars: from the first, up to the second. */
export type Edges = readonly [from: number, to: number];

export function edgesOf({ fromMs, stepMs, bars }: Histogram, cut: Cut | undefined): Edges {
  if (cut === undefined) {
    return [0, bars.length];
  }
  const within = (at: number): number => Math.max(0, Math.min(bars.length, at));
  return [
    within(Math.floor((cut.fromMs - fromMs) / stepMs)),
    within(Math.ceil((cut.toMs - fromMs) / stepMs)),
  ];
}

/** The time between two edges in either order; undefined for all of it. */
export function cutOf({ fromMs, stepMs, bars }: Histogram, [a, b]: Edges): Cut | undefined {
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

/** Moves one edge by a key, never up to the other; undefined for keys that move nothing. */
export function moveEdge([from, to]: Edges, which: 0 | 1, key: string, count: number): Edges | undefined {
  const by = MOVES[key];
  if (by === undefined) {
    return undefined;
  }
  return which === 0
    ? [Math.max(0, Math.min(to - 1, from + by)), to]
    : [from, Math.min(count, Math.max(from + 1, to + by))];
}
