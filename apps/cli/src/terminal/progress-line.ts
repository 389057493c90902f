import { sanitizeLine } from './sanitize.ts';

/** A progress line on stderr. A terminal rewrites it in place, and a log gets one line per change. */
export class ProgressLine {
  readonly #isEnabled: boolean;
  /** The last text, by topic. */
  readonly #last = new Map<string, string>();

  constructor(isEnabled: boolean) {
    this.#isEnabled = isEnabled;
  }

  /** `topic` separates concurrent operations, so that a log gets a line only when that operation changes. */
  show(text: string, topic = ''): void {
    const { isTTY, columns } = process.stderr;
    const key = isTTY ? text : logKey(text);
    const subject = isTTY ? '' : topic;
    if (!this.#isEnabled || key === this.#last.get(subject)) {
      return;
    }
    this.#last.set(subject, key);
    const line = sanitizeLine(text);
    process.stderr.write(isTTY ? `\r\u001b[K${line.slice(0, Math.max(20, columns || 80) - 1)}` : `${line}\n`);
  }

  /** Prints a permanent line. Progress continues below it. */
  end(text: string): void {
    if (this.#isEnabled) {
      process.stderr.write(`${process.stderr.isTTY ? '\r\u001b[K' : ''}${sanitizeLine(text)}\n`);
      this.#last.delete('');
    }
  }

  /** Erases the progress line before other output. */
  clear(): void {
    if (this.#isEnabled && process.stderr.isTTY) {
      process.stderr.write('\r\u001b[K');
    }
  }
}

/** Reduces text to what counts as a change in a log: drops durations and rounds percentages to quarters. */
function logKey(text: string): string {
  return text
    .replace(/\b\d+(ms|[smhd])\b ?/g, '')
    .replace(/\b\d+%/g, (percent) => `${String(Math.floor(Number.parseInt(percent, 10) / 25))}/4`);
}
