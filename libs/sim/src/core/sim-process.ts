import type { Timers } from '@skep/kernel';

import type { EventQueue } from './event-queue.ts';

/**
 * A process on a simulated host. A crash discards its pending callbacks, and a pause (like SIGSTOP) defers them. Its
 * timers run at the rate of its local clock.
 */
export class SimProcess implements Timers {
  readonly #queue: EventQueue;
  readonly #random: () => number;
  /** Clock rate. 1 means no drift. */
  #rate = 1;
  #offsetMs = 0;
  /** Incarnation number. It invalidates the callbacks that were scheduled before a crash. */
  #life = 0;
  #isUp = false;
  #isPaused = false;
  #inbox: (() => void)[] = [];

  constructor(queue: EventQueue, random: () => number = () => 0) {
    this.#queue = queue;
    this.#random = random;
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  get life(): number {
    return this.#life;
  }

  start(): void {
    this.#life += 1;
    this.#isUp = true;
    this.#isPaused = false;
    this.#inbox = [];
  }

  crash(): void {
    this.#life += 1;
    this.#isUp = false;
    this.#isPaused = false;
    this.#inbox = [];
  }

  pause(): void {
    this.#isPaused = this.#isUp;
  }

  resume(): void {
    this.#isPaused = false;
    const inbox = this.#inbox;
    this.#inbox = [];
    for (const run of inbox) {
      run();
    }
  }

  /** Changes the clock rate without a jump in time. */
  setClockRate(rate: number): void {
    this.#offsetMs = this.monotonicMs() - this.#queue.nowMs * rate;
    this.#rate = rate;
  }

  /** Returns the local monotonic time. */
  monotonicMs(): number {
    return this.#queue.nowMs * this.#rate + this.#offsetMs;
  }

  /** Calls `run` after `delayMs` of local time, unless the process crashes first. */
  after(delayMs: number, run: () => void): () => void {
    let isCancelled = false;
    // Timers fire slightly late, like real ones.
    const lateMs = delayMs > 0 ? this.#random() : 0;
    this.post(Math.max(0, Math.ceil(delayMs / this.#rate) + lateMs), () => {
      if (!isCancelled) {
        run();
      }
    });
    return () => {
      isCancelled = true;
    };
  }

  /** Calls `run` after `delayMs` of simulated time, with the semantics of {@link whenAwake}. */
  post(delayMs: number, run: () => void): void {
    const life = this.#life;
    this.#queue.after(delayMs, () => {
      this.whenAwake(run, life);
    });
  }

  /** Calls `run` now, or on resume if the process is paused. Does nothing if the process has crashed since `life`. */
  whenAwake(run: () => void, life = this.#life): void {
    const guarded = (): void => {
      if (life === this.#life && this.#isUp) {
        run();
      }
    };
    if (this.#isPaused) {
      this.#inbox.push(guarded);
    } else {
      guarded();
    }
  }
}
