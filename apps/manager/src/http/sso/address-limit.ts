import { SwarmError } from '@skep/kernel';

import { RateLimiter } from '../../request/rate-limiter.ts';

/** Limits the requests of each sender to an endpoint. */
export class AddressLimit {
  readonly #limiter: RateLimiter;
  readonly #subject: string;

  constructor(perMinute: number, subject: string) {
    this.#limiter = new RateLimiter(perMinute);
    this.#subject = subject;
  }

  /** @throws SwarmError `resource_exhausted`. */
  count(sender: string, nowMs: number): void {
    const seconds = this.#limiter.waitSeconds(sender, nowMs);
    if (seconds !== undefined) {
      throw new SwarmError(
        'resource_exhausted',
        `too many ${this.#subject}; try again in ${String(seconds)}s`,
      );
    }
    this.#limiter.record(sender, nowMs);
  }
}
