import type { LogLine } from '@skep/wire';

const NS_PER_MS = 1_000_000n;

/** The read position in a task's log. After a reconnect it drops duplicates without losing new lines. */
export class LogCursor {
  #lastNs = -1n;
  /** The number of lines read with that timestamp. A program may write several at once. */
  #countAtLast = 0;
  /** How many of those lines have been replayed. */
  #repeated = 0;
  #isRepeating = false;

  /** The time to resume from. Undefined if nothing was read. */
  get sinceMs(): number | undefined {
    return this.#lastNs < 0n ? undefined : Number(this.#lastNs / NS_PER_MS);
  }

  /** Called when the log is reopened at `sinceMs`. */
  reopen(): void {
    this.#isRepeating = this.#lastNs >= 0n;
    this.#repeated = 0;
  }

  /** Returns the lines that were not read before, and advances the position. */
  advance(lines: readonly LogLine[]): readonly LogLine[] {
    const fresh = this.#isRepeating ? lines.slice(this.#skip(lines)) : lines;
    for (const { tsNs } of fresh) {
      const ns = BigInt(tsNs);
      this.#countAtLast = ns === this.#lastNs ? this.#countAtLast + 1 : 1;
      this.#lastNs = ns;
    }
    return fresh;
  }

  /** Returns the number of leading duplicates. */
  #skip(lines: readonly LogLine[]): number {
    for (const [index, { tsNs }] of lines.entries()) {
      const ns = BigInt(tsNs);
      if (ns > this.#lastNs || (ns === this.#lastNs && this.#repeated === this.#countAtLast)) {
        this.#isRepeating = false;
        return index;
      }
      this.#repeated += ns === this.#lastNs ? 1 : 0;
    }
    return lines.length;
  }
}
