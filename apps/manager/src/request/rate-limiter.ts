const MINUTE_MS = 60_000;
const KEYS_MAX = 10_000;

/** Counts refused calls by sender, minute by minute: who guesses is told to wait, and nothing more is read of them. */
export class CallLimit {
  readonly #perMinute: number;
  #minute = 0;
  readonly #counts = new Map<string, number>();

  constructor(perMinute: number) {
    this.#perMinute = perMinute;
  }

  /** Seconds until this sender may call again; undefined when it may now. */
  waitSeconds(sender: string, nowMs: number): number | undefined {
    this.#turn(nowMs);
    return (this.#counts.get(sender) ?? 0) < this.#perMinute
      ? undefined
      : Math.ceil(((this.#minute + 1) * MINUTE_MS - nowMs) / 1000);
  }

  refused(sender: string, nowMs: number): void {
    this.#turn(nowMs);
    if (this.#counts.size < KEYS_MAX || this.#counts.has(sender)) {
      this.#counts.set(sender, (this.#counts.get(sender) ?? 0) + 1);
    }
  }

  #turn(nowMs: number): void {
    const minute = Math.floor(nowMs / MINUTE_MS);
    if (minute !== this.#minute) {
      this.#minute = minute;
      this.#counts.clear();
    }
  }
}
