/** Limit of the buffered output: enough to show why a step failed. */
const HELD_LENGTH_MAX = 16 * 1024;

/** Filters build output. Buffers it while every step is cached, and shows all of it from the first cache miss. */
export class BuildSteps {
  readonly #isQuiet: boolean;
  #held = '';
  #isShown = false;
  /** A step has started, and its cache status is not known yet. */
  #isOpen = false;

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
    const isNews = text.split('\n').some((line) => this.#isNews(line));
    this.#held = `${this.#held}${text}`.slice(-HELD_LENGTH_MAX);
    return isNews && !this.#isQuiet ? this.reveal() : '';
  }

  /** Stops buffering and returns the buffered output. Called when a step is slow or has failed. */
  reveal(): string {
    const text = this.#held;
    this.#held = '';
    this.#isShown = true;
    return text;
  }

  #isNews(line: string): boolean {
    if (line.trim() === '' || line.startsWith('Successfully ')) {
      return false;
    }
    const step = /^(?:\[\d+\/\d+\] )?Step \d+\/\d+ : (\S*)/.exec(line);
    if (step !== null) {
      // FROM has no cache status, and a pull prints its own output.
      this.#isOpen = step[1]?.toUpperCase() !== 'FROM';
      return false;
    }
    const wasOpen = this.#isOpen;
    this.#isOpen = false;
    return line.startsWith(' ---> ') ? wasOpen && !line.includes('Using cache') : true;
  }
}
