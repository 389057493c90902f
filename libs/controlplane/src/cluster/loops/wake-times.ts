/** The times at which services or slots are requeued without an event. */
export class WakeTimes {
  readonly #times = new Map<string, number>();
  /** A lower bound of all times. The earliest may be later if a time was cleared. */
  #nextMs = Number.POSITIVE_INFINITY;

  /** Sets the time of a key, or clears it with undefined. */
  set(key: string, atMs: number | undefined): void {
    if (atMs === undefined) {
      this.#times.delete(key);
    } else {
      this.#times.set(key, atMs);
      this.#nextMs = Math.min(this.#nextMs, atMs);
    }
  }

  /** Removes and returns the keys that are due. */
  takeDue(nowMs: number): string[] {
    if (nowMs < this.#nextMs) {
      return [];
    }
    const due: string[] = [];
    this.#nextMs = Number.POSITIVE_INFINITY;
    for (const [key, atMs] of this.#times) {
      if (atMs <= nowMs) {
        due.push(key);
        this.#times.delete(key);
      } else {
        this.#nextMs = Math.min(this.#nextMs, atMs);
      }
    }
    return due;
  }

  /** Returns when to call {@link takeDue} next. */
  next(): number {
    return this.#nextMs;
  }

  clear(): void {
    this.#times.clear();
    this.#nextMs = Number.POSITIVE_INFINITY;
  }
}
