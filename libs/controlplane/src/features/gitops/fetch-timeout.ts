import { SwarmError } from '@skep/kernel';

import type { ControllerPorts } from '../../consensus/leadership/controller.ts';

/** Timeout of a fetch. It counts only the time spent waiting for the Git server. */
export class FetchTimeout {
  readonly #controller = new AbortController();
  readonly #message: string;
  #remainingMs: number;
  #sinceMs = 0;
  #cancel: (() => void) | undefined;
  readonly #ports: ControllerPorts;

  constructor(ports: ControllerPorts, timeoutMs: number, host: string) {
    this.#ports = ports;
    const seconds = String(timeoutMs / 1000);
    this.#message = `fetching from ${host} timed out after ${seconds}s: the server may be slow, or the repository very large`;
    this.#remainingMs = timeoutMs;
    this.#resume();
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Pauses the timeout while `work` runs. */
  async pauseDuring<T>(work: () => Promise<T>): Promise<T> {
    this.stop();
    try {
      return await work();
    } finally {
      this.#resume();
    }
  }

  stop(): void {
    this.#cancel?.();
    this.#remainingMs -= this.#ports.clock.monotonicMs() - this.#sinceMs;
  }

  #resume(): void {
    this.#sinceMs = this.#ports.clock.monotonicMs();
    this.#cancel = this.#ports.timers.after(Math.max(1, this.#remainingMs), () => {
      this.#controller.abort(new SwarmError('deadline_exceeded', this.#message));
    });
  }
}
