/** Concurrency limiter whose jobs also hold exclusive locks on named resources, such as published ports. */
export class ResourceLimiter {
  readonly #countMax: number;
  readonly #held = new Set<string>();
  readonly #waiting: { readonly wants: readonly string[]; readonly go: () => void }[] = [];
  #count = 0;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /** Runs `work` in FIFO order, except that a job can overtake one that waits for a locked resource. */
  async take<T>(resources: readonly string[], work: () => Promise<T>): Promise<T> {
    await new Promise<void>((go) => {
      this.#waiting.push({ wants: resources, go });
      this.#dispatch();
    });
    try {
      return await work();
    } finally {
      this.#count -= 1;
      resources.forEach((resource) => this.#held.delete(resource));
      this.#dispatch();
    }
  }

  #dispatch(): void {
    for (const waiter of this.#waiting.slice()) {
      if (this.#count < this.#countMax && !waiter.wants.some((resource) => this.#held.has(resource))) {
        this.#waiting.splice(this.#waiting.indexOf(waiter), 1);
        this.#count += 1;
        waiter.wants.forEach((resource) => this.#held.add(resource));
        waiter.go();
      }
    }
  }
}
