import { isDiskFull } from './fs.ts';

const RETRY_MS = 1_000;

/** Timer that retries a write which failed because the disk was full. It does not keep the process alive. */
export class WriteRetry {
  #timer: NodeJS.Timeout | undefined;

  get isScheduled(): boolean {
    return this.#timer !== undefined;
  }

  /** Replaces the scheduled retry. A retry that fails is repeated, whatever the error. */
  schedule(write: () => unknown): void {
    this.cancel();
    const timer = setTimeout(() => {
      new Promise((resolve) => resolve(write())).then(
        () => this.#timer === timer && this.cancel(),
        () => this.#timer === timer && this.schedule(write),
      );
    }, RETRY_MS).unref();
    this.#timer = timer;
  }

  /** Runs `write`, which must store the state that is current when it runs. Retries it later if the disk is full. */
  async writeOrDefer(write: () => Promise<void> | void): Promise<void> {
    try {
      await write();
    } catch (error) {
      if (!isDiskFull(error)) {
        throw error;
      }
      this.schedule(write);
    }
  }

  cancel(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
