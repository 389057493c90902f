import type { LogHistogram } from '@skep/model/log-search';

/** A time range. `toMs` is exclusive. */
export interface TimeRange {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Returns the number of lines per level, and of all levels. */
export function totalsOf(histogram: Pick<LogHistogram, 'bars'> | undefined) {
  const total = (index: number) => histogram?.bars.reduce((sum, bar) => sum + (bar[index] ?? 0), 0) ?? 0;
  return { E: total(0), W: total(1), all: total(0) + total(1) + total(2) + total(3) };
}

/** A range of bars, given by the indexes of its edges. */
export type Edges = readonly [from: number, to: number];

export function timeRangeOf({ fromMs, stepMs }: LogHistogram, [from, to]: Edges): TimeRange {
  return { fromMs: fromMs + from * stepMs, toMs: fromMs + to * stepMs };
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
