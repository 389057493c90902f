/** Wall-clock time in integer milliseconds since the Unix epoch. */
export type TimestampMs = number;

/** The time source of code that does I/O. Pure code takes a {@link TimestampMs} argument instead. */
export interface Clock {
  /** Wall-clock time; may jump. */
  nowMs(): TimestampMs;
  /** Monotonic time for measuring durations; its zero has no meaning. */
  monotonicMs(): number;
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
