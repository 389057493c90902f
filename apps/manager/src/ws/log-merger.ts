import { LOG_FLAG_LATE, type LogsLine } from '@skep/contract';

/** Lines wait this long for earlier ones from other hosts. */
export const REORDER_MS = 250;

interface Waiting {
  readonly tsNs: bigint;
  readonly arrivedMs: number;
  readonly line: LogsLine;
}

/**
 * Merges the lines of many tasks in timestamp order. Each line is buffered for 250 ms, so that earlier lines from other
 * hosts can overtake it. A line that arrives after that window is marked as late.
 */
export class LogMerger {
  #waiting: Waiting[] = [];
  #isSorted = true;
  #lastTsNs = 0n;
  #chars = 0;

  add(line: LogsLine, nowMs: number): void {
    this.#waiting.push({ tsNs: BigInt(line[0]), arrivedMs: nowMs, line });
    this.#isSorted = false;
    this.#chars += line[4].length;
  }

  /** Total text length of the waiting lines. */
  get chars(): number {
    return this.#chars;
  }

  get size(): number {
    return this.#waiting.length;
  }

  /** Removes and returns the lines that are due, in order. With `isEnd` it returns all. */
  take(nowMs: number, isEnd: boolean): LogsLine[] {
    if (!this.#isSorted) {
      this.#waiting.sort((a, b) => (a.tsNs < b.tsNs ? -1 : a.tsNs > b.tsNs ? 1 : a.arrivedMs - b.arrivedMs));
      this.#isSorted = true;
    }
    // Emit everything up to the last line that has waited long enough: the lines before it are older.
    const count =
      this.#waiting.findLastIndex(({ arrivedMs }) => isEnd || nowMs - arrivedMs >= REORDER_MS) + 1;
    return this.#waiting.splice(0, count).map(({ tsNs, line }) => {
      this.#chars -= line[4].length;
      const isLate = tsNs < this.#lastTsNs;
      this.#lastTsNs = isLate ? this.#lastTsNs : tsNs;
      return isLate ? withFlag(line) : line;
    });
  }
}

function withFlag([tsNs, taskIndex, stream, level, text, flags]: LogsLine): LogsLine {
  return [tsNs, taskIndex, stream, level, text, flags | LOG_FLAG_LATE];
}
