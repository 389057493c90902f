import { SwarmError, networkOf } from '@skep/kernel';

import { RateLimiter } from '../../request/rate-limiter.ts';

/** Limits the requests of each sender to an endpoint. The addresses of one IPv6 network count as one sender. */
export class AddressLimit {
  readonly #limiter: RateLimiter;
  readonly #subject: string;

  constructor(perMinute: number, subject: string) {
    this.#limiter = new RateLimiter(perMinute);
    this.#subject = subject;
  }

  /** @throws SwarmError `resource_exhausted` with `details.retryAfterSeconds`. */
  count(from: string, nowMs: number): void {
    const sender = networkOf(from);
    const seconds = this.#limiter.waitSeconds(sender, nowMs);
    if (seconds !== undefined) {
      throw new SwarmError(
        'resource_exhausted',
        `too many ${this.#subject}; try again in ${String(seconds)}s`,
        { details: { retryAfterSeconds: seconds } },
      );
    }
    this.#limiter.record(sender, nowMs);
  }
}
