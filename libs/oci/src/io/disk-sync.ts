import { Mutex } from '@skep/io/concurrency';

/**
 * Brings what has been written to the disk, for many at a time: all who ask while one turn is under way share the next,
 * which begins after they have asked.
 */
export class DiskSync {
  readonly #bringToDisk: () => Promise<void>;
  readonly #running = new Mutex();
  #next: Promise<void> | undefined;

  /** `bringToDisk` answers when everything that was written before it was called lasts. */
  constructor(bringToDisk: () => Promise<void>) {
    this.#bringToDisk = bringToDisk;
  }

  /** Answers when everything lasts that was written before. */
  sync(): Promise<void> {
    this.#next ??= this.#running.run(() => {
      this.#next = undefined;
      return this.#bringToDisk();
    });
    return this.#next;
  }

  /** Answers when no turn is under way. */
  async idle(): Promise<void> {
    await this.#running.idle();
  }
}
