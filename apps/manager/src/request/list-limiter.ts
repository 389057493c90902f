import { SwarmError } from '@skep/kernel';

export interface ListLimits {
  /** Maximum number of responses that are built or sent concurrently. */
  readonly running: number;
  /** Maximum number of queued requests. Further ones are rejected. */
  readonly waiting: number;
}

const RETRY_AFTER_SECONDS = 2;

/**
 * Limits the concurrency of large list responses. Each one blocks the event loop briefly and holds memory until it is
 * sent, so the limit keeps short requests responsive.
 */
export class ListLimiter {
  readonly #limits: ListLimits;
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  constructor(limits: ListLimits) {
    this.#limits = limits;
  }

  /**
   * Waits for a slot and returns the function that releases it.
   * @throws SwarmError `resource_exhausted` (with `retryAfterSeconds`) if the queue is full.
   */
  async acquire(): Promise<() => void> {
    if (this.#running >= this.#limits.running) {
      if (this.#waiting.length >= this.#limits.waiting) {
        throw new SwarmError(
          'resource_exhausted',
          'too many concurrent requests for large lists; try again',
          {
            details: { retryAfterSeconds: RETRY_AFTER_SECONDS },
          },
        );
      }
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve);
      });
    } else {
      this.#running += 1;
    }
    let isReleased = false;
    return () => {
      if (!isReleased) {
        isReleased = true;
        this.#release();
      }
    };
  }

  /** Hands the slot to the next request in the queue. */
  #release(): void {
    const next = this.#waiting.shift();
    if (next === undefined) {
      this.#running -= 1;
    } else {
      setImmediate(next);
    }
  }
}
