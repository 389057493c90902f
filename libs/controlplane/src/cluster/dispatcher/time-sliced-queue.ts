import type { Clock, Timers } from '@skep/kernel';

/** The queue yields to the event loop after this time. */
const TIME_SLICE_MS = 10;

/**
 * Runs jobs in order, immediately if the current time slice allows it. A burst, such as all nodes connecting to a new
 * leader, is spread over several event loop iterations.
 */
export class TimeSlicedQueue {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Timers;
  readonly #waiting: (() => void)[] = [];
  /** Undefined between time slices. */
  #startMs: number | undefined;

  constructor({ clock, timers }: { readonly clock: Pick<Clock, 'monotonicMs'>; readonly timers: Timers }) {
    this.#clock = clock;
    this.#timers = timers;
  }

  run(job: () => void): void {
    this.#waiting.push(job);
    this.#startMs ??= this.#startSlice();
    this.#drain(this.#startMs);
  }

  #startSlice(): number {
    this.#timers.after(0, () => {
      this.#startMs = undefined;
      if (this.#waiting.length > 0) {
        this.#startMs = this.#startSlice();
        this.#drain(this.#startMs);
      }
    });
    return this.#clock.monotonicMs();
  }

  #drain(startMs: number): void {
    while (this.#waiting.length > 0 && this.#clock.monotonicMs() - startMs < TIME_SLICE_MS) {
      this.#waiting.shift()?.();
    }
  }
}
