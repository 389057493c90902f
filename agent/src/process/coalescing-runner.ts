import { SwarmError } from '@skep/kernel';

/**
 * Runs a job one pass at a time. Calls during a pass share the next one, so each caller gets a pass that started after
 * its call, and a burst of calls costs two passes.
 */
export class CoalescingRunner {
  readonly #job: () => Promise<void>;
  readonly #closedReason: string;
  #running: Promise<void> | undefined;
  #next: PromiseWithResolvers<void> | undefined;
  #isClosed = false;

  /** @param closedReason the error message for calls after {@link close} */
  constructor(job: () => Promise<void>, closedReason: string) {
    this.#job = job;
    this.#closedReason = closedReason;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  /** Settles with the first pass that starts after this call. @throws SwarmError `cancelled` after {@link close}. */
  run(): Promise<void> {
    if (this.#isClosed) {
      return Promise.reject(this.#closedError());
    }
    if (this.#running === undefined) {
      return this.#start();
    }
    this.#next ??= Promise.withResolvers();
    return this.#next.promise;
  }

  /** Waits for the running pass and cancels the queued one. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running?.catch(() => undefined);
  }

  #start(): Promise<void> {
    const pass = this.#job().finally(() => {
      this.#running = undefined;
      this.#startNext();
    });
    this.#running = pass;
    return pass;
  }

  /**
   * Must run in the same tick in which the previous pass ended. Otherwise a caller that has just been resolved could
   * find no pass running and start a concurrent one.
   */
  #startNext(): void {
    const next = this.#next;
    this.#next = undefined;
    if (next === undefined) {
      return;
    }
    if (this.#isClosed) {
      next.reject(this.#closedError());
    } else {
      next.resolve(this.#start());
    }
  }

  #closedError(): SwarmError {
    return new SwarmError('cancelled', this.#closedReason);
  }
}
