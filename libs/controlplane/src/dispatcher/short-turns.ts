import type { Clock, Timers } from '@skep/kernel';

/** So long at a stretch; then others have their turn. */
const TURN_MS = 10;

/**
 * Runs what comes at once as long as it is little. Of what comes in a flood (all nodes, to a new leader) the rest waits for
 * the next turns of the event loop, in the order in which it came.
 */
export class ShortTurns {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: Timers;
  readonly #waiting: (() => void)[] = [];
  /** Undefined between two turns. */
  #startMs: number | undefined;

  constructor({ clock, timers }: { readonly clock: Pick<Clock, 'monotonicMs'>; readonly timers: Timers }) {
    this.#clock = clock;
    this.#timers = timers;
  }

  run(job: () => void): void {
    this.#waiting.push(job);
    this.#startMs ??= this.#begin();
    this.#go(this.#startMs);
  }

  #begin(): number {
    this.#timers.after(0, () => {
      this.#startMs = undefined;
      if (this.#waiting.length > 0) {
        this.#startMs = this.#begin();
        this.#go(this.#startMs);
      }
    });
    return this.#clock.monotonicMs();
  }

  #go(startMs: number): void {
    while (this.#waiting.length > 0 && this.#clock.monotonicMs() - startMs < TURN_MS) {
      this.#waiting.shift()?.();
    }
  }
}
