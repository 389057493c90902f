const PRIME = 0x01000193;

/** Hash of the ordered events of a run. It verifies determinism: two runs of one seed must have the same hash. */
export class TraceHash {
  #low = 0x811c9dc5;
  #high = 0x1234567;

  /** Adds an event to the hash. */
  record(...values: readonly (number | string)[]): void {
    for (const item of values) {
      if (typeof item === 'number') {
        this.#mix(item & 0xffff);
        this.#mix(Math.floor(item / 0x10000) & 0x7fffffff);
      } else {
        for (let i = 0; i < item.length; i += 1) {
          this.#mix(item.charCodeAt(i));
        }
      }
    }
  }

  #mix(value: number): void {
    this.#low = Math.imul(this.#low ^ value, PRIME) >>> 0;
    this.#high = Math.imul(this.#high ^ this.#low, PRIME) >>> 0;
  }

  get value(): string {
    return this.#high.toString(16).padStart(8, '0') + this.#low.toString(16).padStart(8, '0');
  }
}
