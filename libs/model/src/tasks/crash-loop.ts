import type { CrashLoop } from './task.ts';

// This file imports no schemas, so that the console can load it without them.

/** Consecutive exits after which a slot is in a crash loop. */
export const CRASH_LOOP_COUNT_MIN = 3;

/** Consecutive exits after which a deploy no longer expects the slot to recover. */
export const CRASH_LOOP_COUNT_FAILED = 5;

/** Exits that are further apart than this are not consecutive. */
const EXIT_INTERVAL_MS_MAX = 600_000;

/** A slot is stable again after three times the mean interval between exits, but not sooner than this. */
const STABLE_MS_MIN = 30_000;

/**
 * Returns the current crash loop of a task's slot, if any. A running container ends the loop only after it has run
 * clearly longer than the previous ones.
 */
export function crashLoopOf(
  task: { readonly loop?: CrashLoop | undefined },
  nowMs: number,
): CrashLoop | undefined {
  const { loop } = task;
  if (loop === undefined || loop.count < CRASH_LOOP_COUNT_MIN) {
    return undefined;
  }
  const meanIntervalMs = (loop.lastMs - loop.sinceMs) / (loop.count - 1);
  const stableMs = Math.min(Math.max(3 * meanIntervalMs, STABLE_MS_MIN), EXIT_INTERVAL_MS_MAX);
  return nowMs - loop.lastMs < stableMs ? loop : undefined;
}

/** Records an unrequested exit. Returns the state for the replacement task. */
export function recordExit(
  previous: CrashLoop | undefined,
  exit: { readonly atMs: number; readonly exitCode: number | undefined },
): CrashLoop {
  const isConsecutive = previous !== undefined && exit.atMs - previous.lastMs <= EXIT_INTERVAL_MS_MAX;
  return {
    count: isConsecutive ? previous.count + 1 : 1,
    sinceMs: isConsecutive ? previous.sinceMs : exit.atMs,
    lastMs: exit.atMs,
    ...(exit.exitCode === undefined ? {} : { exitCode: exit.exitCode }),
  };
}
