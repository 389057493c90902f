import { SwarmError } from '@skep/kernel';

/** The time that a git server has. What this manager does itself in between does not count. */
export class GitTime {
  readonly #controller = new AbortController();
  readonly #message: string;
  #leftMs: number;
  #sinceMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(limitMs: number, host: string) {
    const seconds = String(limitMs / 1000);
    this.#message = `fetching the stack's files from ${host} timed out after ${seconds}s: the server may be slow, or the repository very large`;
    this.#leftMs = limitMs;
    this.#run();
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Stands still while `work` is done. */
  async without<T>(work: () => Promise<T>): Promise<T> {
    this.stop();
    try {
      return await work();
    } finally {
      this.#run();
    }
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#leftMs -= performance.now() - this.#sinceMs;
  }

  abort(reason: SwarmError): void {
    this.#controller.abort(reason);
  }

  #run(): void {
    this.#sinceMs = performance.now();
    this.#timer = setTimeout(
      () => {
        this.abort(new SwarmError('deadline_exceeded', this.#message));
      },
      Math.max(1, this.#leftMs),
    );
  }
}
