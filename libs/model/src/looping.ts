import type { CrashLoop } from './crash-loop.ts';

// Apart from the schemas, so that the console can have it without them.

/** Ends in a row from which on a place counts as looping. */
export const CRASH_LOOP_COUNT_MIN = 3;

/** Consecutive exits after which a deploy no longer expects the slot to recover. */
export const CRASH_LOOP_COUNT_FAILED = 5;

/** Two ends further apart than this have nothing to do with each other. */
export const APART_MS_MAX = 600_000;

/** A place is at rest again after three times the usual time between two ends, but not sooner than this. */
const REST_MS_MIN = 30_000;

/**
 * The loop that the place of a task is in now, if it is in one. A container that runs in it at the moment does not end
 * the loop; one that has run clearly longer than those before does.
 */
export function crashLoopOf(
  task: { readonly loop?: CrashLoop | undefined },
  nowMs: number,
): CrashLoop | undefined {
  const { loop } = task;
  if (loop === undefined || loop.count < CRASH_LOOP_COUNT_MIN) {
    return undefined;
  }
  const usualMs = (loop.lastMs - loop.sinceMs) / (loop.count - 1);
  const restMs = Math.min(Math.max(3 * usualMs, REST_MS_MIN), APART_MS_MAX);
  return nowMs - loop.lastMs < restMs ? loop : undefined;
}
