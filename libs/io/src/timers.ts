import { SwarmError, type Clock, type Timers } from '@skep/kernel';

import { DueJobs } from './due-jobs.ts';

/** The longest delay of `setTimeout`, about 25 days. With a longer delay it fires at once. */
export const DELAY_MAX_MS = 2 ** 31 - 1;

export const systemClock: Clock = { nowMs: () => Date.now(), monotonicMs: () => performance.now() };

const dueJobs = new DueJobs({ afterPoll: setImmediate, nowMs: () => performance.now() });

function startTimer(delayMs: number, run: () => void, keepsAlive: boolean): () => void {
  const timer = setTimeout(run, Math.min(delayMs, DELAY_MAX_MS));
  if (!keepsAlive) {
    timer.unref();
  }
  return () => {
    clearTimeout(timer);
  };
}

const POLL_STEP_MS = 2_000;
/** A timer can fire slightly early. Without this margin, its next deadline would be the same step. */
const EARLY_MARGIN_MS = 5;

/**
 * Timers for periodic checks, with delays of at least a second. They round each deadline down to an even second, or to
 * a whole second for a shorter delay. The checks of an idle process then share their wake-ups, which cost more than most checks.
 */
export const pollTimers: Timers = {
  after: (delayMs, run) => {
    const nowMs = performance.now();
    const stepMs = delayMs < POLL_STEP_MS ? POLL_STEP_MS / 2 : POLL_STEP_MS;
    const dueMs = Math.floor((nowMs + delayMs + EARLY_MARGIN_MS) / stepMs) * stepMs;
    return startTimer(Math.min(dueMs - nowMs, delayMs), run, false);
  },
};

/** The real {@link Timers}. They do not keep the process alive, and clamp delays to {@link DELAY_MAX_MS}. */
export const processTimers: Timers = {
  after: (delayMs, run) => (delayMs <= 0 ? dueJobs.add(run) : startTimer(delayMs, run, false)),
  coarse: pollTimers,
};

/** The default of the functions below. A process must not exit while it awaits one of them. */
const awaitedTimers: Timers = { after: (delayMs, run) => startTimer(delayMs, run, true) };

export interface SleepOptions {
  readonly signal?: AbortSignal | undefined;
  readonly timers?: Timers;
}

/** Resolves after `durationMs`, or as soon as `signal` aborts. Never rejects. */
export function sleep(
  durationMs: number,
  { signal, timers = awaitedTimers }: SleepOptions = {},
): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted === true) {
      resolve();
      return;
    }
    const onAbort = (): void => {
      cancel();
      resolve();
    };
    const cancel = timers.after(durationMs, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}

/** Checks a condition at once and then at an interval. Returns false if it is still not met after the timeout. */
export async function pollUntil(
  isMet: () => boolean | Promise<boolean>,
  { timeoutMs, intervalMs }: { readonly timeoutMs: number; readonly intervalMs: number },
): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await isMet())) {
    if (performance.now() >= deadlineMs) {
      return false;
    }
    await sleep(intervalMs);
  }
  return true;
}

/** Returns whether `work` resolves within the timeout, and rejects if it rejects first. Does not cancel the work. */
export async function resolvesWithin(
  work: Promise<unknown>,
  timeoutMs: number,
  timers: Timers = awaitedTimers,
): Promise<boolean> {
  const timeout = Promise.withResolvers<boolean>();
  const cancel = timers.after(timeoutMs, () => timeout.resolve(false));
  try {
    return await Promise.race([work.then(() => true), timeout.promise]);
  } finally {
    cancel();
  }
}

/**
 * Returns the result of `work`. Does not cancel the work.
 * @throws SwarmError `deadline_exceeded` with `message` after the timeout.
 */
export async function withTimeout<T>(
  work: Promise<T>,
  timeoutMs: number,
  message: string,
  timers: Timers = awaitedTimers,
): Promise<T> {
  if (!(await resolvesWithin(work, timeoutMs, timers))) {
    throw new SwarmError('deadline_exceeded', message);
  }
  return work;
}
