/** A set of callbacks that are called in subscription order. */
export class Listeners<T> {
  readonly #callbacks = new Set<(value: T) => void>();

  /** Returns a function that unsubscribes. */
  add(callback: (value: T) => void): () => void {
    this.#callbacks.add(callback);
    return () => this.#callbacks.delete(callback);
  }

  emit(value: T): void {
    this.#callbacks.forEach((callback) => {
      callback(value);
    });
  }
}
