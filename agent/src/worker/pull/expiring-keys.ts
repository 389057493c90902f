import { isWithinLast } from '@skep/kernel';

/** A set of keys with a TTL. Expired keys are evicted on each insertion. */
export class ExpiringKeys {
  readonly #entries = new Map<string, { readonly addedAtMs: number; readonly forMs: number }>();

  get size(): number {
    return this.#entries.size;
  }

  has(key: string, nowMs: number): boolean {
    const entry = this.#entries.get(key);
    return entry !== undefined && isWithinLast(entry.forMs, entry.addedAtMs, nowMs);
  }

  add(key: string, { nowMs, forMs }: { readonly nowMs: number; readonly forMs: number }): void {
    for (const other of this.#entries.keys()) {
      if (!this.has(other, nowMs)) {
        this.#entries.delete(other);
      }
    }
    this.#entries.set(key, { addedAtMs: nowMs, forMs });
  }
}
