import { Mutex } from '@skep/io/concurrency';

/** Group commit for a file system. All requests that arrive during a sync share the next one. */
export class DiskSync {
  readonly #flush: () => Promise<void>;
  readonly #running = new Mutex();
  #next: Promise<void> | undefined;

  /** `flush` resolves when all writes before its call are durable. */
  constructor(flush: () => Promise<void>) {
    this.#flush = flush;
  }

  /** Resolves when all earlier writes are durable. */
  sync(): Promise<void> {
    this.#next ??= this.#running.run(() => {
      this.#next = undefined;
      return this.#flush();
    });
    return this.#next;
  }

  /** Resolves when no sync is in progress. */
  async idle(): Promise<void> {
    await this.#running.idle();
  }
}
