import type { LogsClientFrame } from '@skep/contract';

import type { LogRange } from './messages.ts';

/** The largest tail that a manager accepts. */
const TAIL_MAX = 100_000;
const TAIL_GROWTH = 5;
/** A repeated request must reach back to the lines that were already received. */
const TAIL_REPEATED = 1_000;
/** The lines of different nodes arrive out of order, so a stream resumes this long before its newest line. */
const OVERLAP_MS = 5_000;

/** Returns the tail that loads older lines, or `undefined` at the limit. */
export function longerTail(tail: number): number | undefined {
  return tail < TAIL_MAX ? Math.min(TAIL_MAX, tail * TAIL_GROWTH) : undefined;
}

interface Progress {
  /** The time of the newest line received. */
  readonly newestMs: number | undefined;
  /** Whether some sources may lack lines before that time. */
  readonly hasGaps: boolean;
}

type Start = Pick<Extract<LogsClientFrame, { t: 'start' }>, 'tail' | 'sinceMs' | 'untilMs'>;

/** Returns what a connection requests: the range, or only its rest if all earlier lines were received. */
export function startOf(range: LogRange, { newestMs, hasGaps }: Progress, nowMs: number): Start {
  const { tail, lastMs, sinceMs = lastMs === undefined ? undefined : nowMs - lastMs, untilMs } = range;
  const until = untilMs === undefined ? {} : { untilMs };
  if (newestMs !== undefined && !hasGaps) {
    return { sinceMs: Math.max(range.sinceMs ?? 0, newestMs - OVERLAP_MS), ...until };
  }
  return {
    tail: newestMs === undefined ? tail : Math.max(tail, TAIL_REPEATED),
    ...(sinceMs === undefined ? {} : { sinceMs }),
    ...until,
  };
}
