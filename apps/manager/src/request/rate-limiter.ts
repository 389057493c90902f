const MINUTE_MS = 60_000;
const KEYS_MAX = 10_000;

/** Fixed-window rate limiter that counts requests per sender and minute. */
export class RateLimiter {
  readonly #perMinute: number;
  #minute = 0;
  readonly #counts = new Map<string, number>();

  constructor(perMinute: number) {
    this.#perMinute = perMinute;
  }

  /** Returns the seconds until the sender may retry, or undefined if it is below the limit. */
  waitSeconds(sender: string, nowMs: number): number | undefined {
    this.#advanceWindow(nowMs);
    return (this.#counts.get(sender) ?? 0) < this.#perMinute
      ? undefined
      : Math.ceil(((this.#minute + 1) * MINUTE_MS - nowMs) / 1000);
  }

  record(sender: string, nowMs: number): void {
    this.#advanceWindow(nowMs);
    if (this.#counts.size < KEYS_MAX || this.#counts.has(sender)) {
      this.#counts.set(sender, (this.#counts.get(sender) ?? 0) + 1);
    }
  }

  #advanceWindow(nowMs: number): void {
    const minute = Math.floor(nowMs / MINUTE_MS);
    if (minute !== this.#minute) {
      this.#minute = minute;
      this.#counts.clear();
    }
  }
}
