import { sanitizeLine } from '../sanitize.ts';

/** One line that is rewritten on a terminal, and printed once per change elsewhere. On standard error. */
export class ProgressLine {
  readonly #isOn: boolean;
  /** What was said last, by what it was about. */
  readonly #last = new Map<string, string>();

  constructor(isOn: boolean) {
    this.#isOn = isOn;
  }

  /** `about` tells things apart that go on at the same time: in a log each is told when it changes. */
  show(text: string, about = ''): void {
    const { isTTY: isTerminal } = process.stderr;
    const news = isTerminal ? text : newsForLog(text);
    const subject = isTerminal ? '' : about;
    if (!this.#isOn || news === this.#last.get(subject)) {
      return;
    }
    this.#last.set(subject, news);
    const line = sanitizeLine(text);
    const { isTTY, columns } = process.stderr;
    process.stderr.write(isTTY ? `\r\u001b[K${line.slice(0, Math.max(20, columns || 80) - 1)}` : `${line}\n`);
  }

  /** A line that stays; progress goes on below it. */
  end(text: string): void {
    if (this.#isOn) {
      process.stderr.write(`${process.stderr.isTTY ? '\r\u001b[K' : ''}${sanitizeLine(text)}\n`);
      this.#last.delete('');
    }
  }

  /** Takes away what stands there, before something else is printed. */
  clear(): void {
    if (this.#isOn && process.stderr.isTTY) {
      process.stderr.write('\r\u001b[K');
    }
  }
}

/** Time that passes is news on a terminal only, and of a percentage each quarter. */
function newsForLog(text: string): string {
  return text
    .replace(/\b\d+(ms|[smhd])\b ?/g, '')
    .replace(/\b\d+%/g, (percent) => `${String(Math.floor(Number.parseInt(percent, 10) / 25))}/4`);
}
