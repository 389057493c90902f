/** Limit of the buffered output: enough to show why a step failed. */
const BUFFER_LENGTH_MAX = 16 * 1024;

/** Filters build output. Buffers it while every step is cached, and shows all of it from the first cache miss. */
export class BuildSteps {
  readonly #isQuiet: boolean;
  #buffer = '';
  #isShown = false;
  /** A step has started, and its cache status is not known yet. */
  #isStepPending = false;

  constructor({ isQuiet = false }: { readonly isQuiet?: boolean } = {}) {
    this.#isQuiet = isQuiet;
  }

  /** Whether the output has been revealed. */
  get isShown(): boolean {
    return this.#isShown;
  }

  /** Consumes a chunk of build output and returns the text to show. */
  take(text: string): string {
    if (this.#isShown) {
      return text;
    }
    const isUncached = text.split('\n').some((line) => this.#isUncached(line));
    this.#buffer = `${this.#buffer}${text}`.slice(-BUFFER_LENGTH_MAX);
    return isUncached && !this.#isQuiet ? this.reveal() : '';
  }

  /** Stops buffering and returns the buffered output. Called when a step is slow or has failed. */
  reveal(): string {
    const text = this.#buffer;
    this.#buffer = '';
    this.#isShown = true;
    return text;
  }

  #isUncached(line: string): boolean {
    if (line.trim() === '' || line.startsWith('Successfully ')) {
      return false;
    }
    const step = /^(?:\[\d+\/\d+\] )?Step \d+\/\d+ : (\S*)/.exec(line);
    if (step !== null) {
      // FROM has no cache status, and a pull prints its own output.
      this.#isStepPending = step[1]?.toUpperCase() !== 'FROM';
      return false;
    }
    const wasPending = this.#isStepPending;
    this.#isStepPending = false;
    return line.startsWith(' ---> ') ? wasPending && !line.includes('Using cache') : true;
  }
}
