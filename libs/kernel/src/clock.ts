/** Wall-clock time in integer milliseconds since the Unix epoch. */
export type TimestampMs = number;

/** The time source of code that does I/O. Pure code takes a {@link TimestampMs} argument instead. */
export interface Clock {
  /** Wall-clock time; may jump. */
  nowMs(): TimestampMs;
  /** Monotonic time for measuring durations; its zero has no meaning. */
  monotonicMs(): number;
}

/** The difference between two clocks that counts as normal skew. */
const CLOCK_SKEW_MS = 60_000;

/**
 * Whether the recorded time of a past event is in the future, which means that a clock is or was wrong. The age of such
 * an event is unknown, so nothing may wait for that time.
 */
export function isFromFuture(atMs: TimestampMs, nowMs: TimestampMs): boolean {
  return atMs > nowMs + CLOCK_SKEW_MS;
}

/** Whether an event happened less than `periodMs` ago. An event {@link isFromFuture} did not. */
export function isWithinLast(periodMs: number, atMs: TimestampMs, nowMs: TimestampMs): boolean {
  return nowMs - atMs < periodMs && !isFromFuture(atMs, nowMs);
}

/** A fake clock for tests. It moves only when `advance` is called. */
export class ManualClock implements Clock {
  #nowMs: number;

  constructor(startMs: TimestampMs = 0) {
    this.#nowMs = startMs;
  }

  nowMs(): TimestampMs {
    return this.#nowMs;
  }

  monotonicMs(): number {
    return this.#nowMs;
  }

  advance(durationMs: number): void {
    this.#nowMs += durationMs;
  }
}
