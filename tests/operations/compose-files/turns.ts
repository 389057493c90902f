/** Concurrency limiter whose jobs also hold exclusive locks on named resources, such as published ports. */
export class Turns {
  readonly #countMax: number;
  readonly #held = new Set<string>();
  readonly #waiting: { readonly wants: readonly string[]; readonly go: () => void }[] = [];
  #count = 0;

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /** Runs `work` in FIFO order, except that a job can overtake one that waits for a locked resource. */
  async take<T>(wants: readonly string[], work: () => Promise<T>): Promise<T> {
    await new Promise<void>((go) => {
      this.#waiting.push({ wants, go });
      this.#next();
    });
    try {
      return await work();
    } finally {
      this.#count -= 1;
      wants.forEach((want) => this.#held.delete(want));
      this.#next();
    }
  }

  #next(): void {
    for (const turn of this.#waiting.slice()) {
      if (this.#count < this.#countMax && !turn.wants.some((want) => this.#held.has(want))) {
        this.#waiting.splice(this.#waiting.indexOf(turn), 1);
        this.#count += 1;
        turn.wants.forEach((want) => this.#held.add(want));
        turn.go();
      }
    }
  }
}
