/** A set of keys with a TTL. Expired keys are evicted on each insertion. */
export class ExpiringKeys {
  readonly #untilMs = new Map<string, number>();

  get size(): number {
    return this.#untilMs.size;
  }

  has(key: string, nowMs: number): boolean {
    return nowMs < (this.#untilMs.get(key) ?? 0);
  }

  add(key: string, { nowMs, forMs }: { readonly nowMs: number; readonly forMs: number }): void {
    for (const [other, untilMs] of this.#untilMs) {
      if (untilMs <= nowMs) {
        this.#untilMs.delete(other);
      }
    }
    this.#untilMs.set(key, nowMs + forMs);
  }
}
