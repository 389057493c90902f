import type { ControllerPorts } from '@skep/controlplane';

import type { EventQueue } from './event-queue.ts';

type TimePorts = Pick<ControllerPorts, 'clock' | 'timers'>;

/**
 * Speeds up the time of a controller whose delays are minutes or hours, so that they elapse while faults are injected.
 * The skew between the clocks of the hosts is not multiplied.
 */
export class FastTime {
  readonly #queue: EventQueue;
  readonly #factor: number;

  constructor(queue: EventQueue, factor: number) {
    this.#queue = queue;
    this.#factor = factor;
  }

  /** Converts the current reading of a host's clock. */
  from(hostMs: number): number {
    return hostMs + this.#queue.nowMs * (this.#factor - 1);
  }

  ports({ clock, timers }: TimePorts): TimePorts {
    return {
      clock: { nowMs: () => this.from(clock.nowMs()), monotonicMs: () => this.from(clock.monotonicMs()) },
      timers: { after: (delayMs, run) => timers.after(delayMs / this.#factor, run) },
    };
  }
}
