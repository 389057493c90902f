import { SwarmError } from '@skep/kernel';

export interface ListLimits {
  /** Maximum number of responses that are built or sent concurrently. */
  readonly running: number;
  /** Maximum number of queued requests. Further ones are rejected. */
  readonly waiting: number;
  /** A request is rejected after this time in the queue, so that its client gets a response before it times out. */
  readonly queueTimeoutMs: number;
}

const RETRY_AFTER_SECONDS = 2;

/**
 * Limits the concurrency of large list responses. Each one blocks the event loop briefly and holds memory until it is
 * sent, so the limit keeps short requests responsive.
 */
export class ListLimiter {
  readonly #limits: ListLimits;
  /** In order of arrival. */
  readonly #waiting = new Set<() => void>();
  #running = 0;

  constructor(limits: ListLimits) {
    this.#limits = limits;
  }

  /**
   * Waits for a slot and returns the function that releases it.
   * @throws SwarmError `resource_exhausted` (with `retryAfterSeconds`) if the queue is full or too slow.
   */
  async acquire(): Promise<() => void> {
    if (this.#running >= this.#limits.running) {
      await this.#waitInQueue();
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

  async #waitInQueue(): Promise<void> {
    if (this.#waiting.size >= this.#limits.waiting) {
      throw busy();
    }
    await new Promise<void>((resolve, reject) => {
      const admit = (): void => {
        this.#waiting.delete(admit);
        clearTimeout(timer);
        setImmediate(resolve);
      };
      const timer = setTimeout(() => {
        this.#waiting.delete(admit);
        reject(busy());
      }, this.#limits.queueTimeoutMs);
      this.#waiting.add(admit);
    });
  }

  /** Hands the slot to the next request in the queue. */
  #release(): void {
    const [next] = this.#waiting;
    if (next === undefined) {
      this.#running -= 1;
    } else {
      next();
    }
  }
}

function busy(): SwarmError {
  return new SwarmError('resource_exhausted', 'too many concurrent requests for large lists; try again', {
    details: { retryAfterSeconds: RETRY_AFTER_SECONDS },
  });
}
