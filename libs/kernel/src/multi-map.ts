/** An index from a key to a set of values. A key with one value, the usual case, needs no `Set`. */
export class MultiMap<V extends object | string> {
  readonly #single = new Map<string, V>();
  readonly #several = new Map<string, Set<V>>();

  get(key: string): V[] {
    const only = this.#single.get(key);
    return only === undefined ? [...(this.#several.get(key) ?? [])] : [only];
  }

  add(key: string, value: V): void {
    const only = this.#single.get(key);
    const several = this.#several.get(key);
    if (several !== undefined) {
      several.add(value);
    } else if (only === undefined) {
      this.#single.set(key, value);
    } else if (only !== value) {
      this.#single.delete(key);
      this.#several.set(key, new Set([only, value]));
    }
  }

  delete(key: string, value: V): void {
    const several = this.#several.get(key);
    if (several?.delete(value) === true && several.size === 0) {
      this.#several.delete(key);
    } else if (this.#single.get(key) === value) {
      this.#single.delete(key);
    }
  }
}
