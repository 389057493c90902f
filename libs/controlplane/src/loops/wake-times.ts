/** When each service, or a place of one, wants to be looked at again although nothing happens to it. */
export class WakeTimes {
  readonly #times = new Map<string, number>();
  /** None is earlier; the earliest may be later, where a time was cleared since. */
  #nextMs = Number.POSITIVE_INFINITY;

  /** Sets or (undefined) clears a time; there is one for each key. */
  set(key: string, atMs: number | undefined): void {
    if (atMs === undefined) {
      this.#times.delete(key);
    } else {
      this.#times.set(key, atMs);
      this.#nextMs = Math.min(this.#nextMs, atMs);
    }
  }

  /** Removes and answers those whose time has come. */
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

  /** When to ask {@link takeDue} again. */
  next(): number {
    return this.#nextMs;
  }

  clear(): void {
    this.#times.clear();
    this.#nextMs = Number.POSITIVE_INFINITY;
  }
}
