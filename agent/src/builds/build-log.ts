/** A log keeps this many characters of its end, where the reason of a failure is. */
export const LOG_LENGTH_MAX = 1024 * 1024;

export const TRUNCATED_LINE = '[earlier output was discarded]\n';

/** The log of a running build. Any number of readers can follow it, and none of them slows the build down. */
export class BuildLog {
  #text = '';
  /** The number of characters that were discarded before `#text`. */
  #offset = 0;
  #isClosed = false;
  readonly #readers = new Set<() => void>();

  append(text: string): void {
    this.#text += text;
    // Discarding copies the text, so it happens in large steps.
    if (this.#text.length > 2 * LOG_LENGTH_MAX) {
      this.#offset += this.#text.length - LOG_LENGTH_MAX;
      this.#text = this.#text.slice(-LOG_LENGTH_MAX);
    }
    this.#readers.forEach((wake) => wake());
  }

  close(): void {
    this.#isClosed = true;
    this.#readers.forEach((wake) => wake());
  }

  /** The text to store. */
  text(): string {
    const isTruncated = this.#offset > 0 || this.#text.length > LOG_LENGTH_MAX;
    return `${isTruncated ? TRUNCATED_LINE : ''}${this.#text.slice(-LOG_LENGTH_MAX)}`;
  }

  /** Yields the log from its start until it is closed or `signal` is aborted. */
  async *follow(signal: AbortSignal): AsyncGenerator<string> {
    for (let position = 0; !signal.aborted;) {
      const end = this.#offset + this.#text.length;
      if (position < end) {
        const gap = position < this.#offset ? TRUNCATED_LINE : '';
        const text = this.#text.slice(Math.max(0, position - this.#offset));
        position = end;
        yield `${gap}${text}`;
      } else if (this.#isClosed) {
        return;
      } else {
        await this.#changed(signal);
      }
    }
  }

  #changed(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#readers.delete(wake);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      this.#readers.add(wake);
      signal.addEventListener('abort', wake);
    });
  }
}
