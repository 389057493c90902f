import { LOG_FLAG_LATE, type LogsLine } from '@skep/contract';

/** Lines wait this long for earlier ones from other hosts. */
export const REORDER_MS = 250;
/** The same for a stream that is not followed. Its end releases all lines, so only a slow host causes a delay. */
export const REORDER_STORED_MS = 5000;
/** Limits on the waiting lines and their text, above which the sources must be paused. */
const LINES_MAX = 20_000;
const CHARS_MAX = 3 * 1024 * 1024;

interface Waiting {
  readonly tsNs: bigint;
  readonly arrivedMs: number;
  readonly line: LogsLine;
}

/**
 * Merges the lines of many tasks in timestamp order. Each line is buffered for a while, so that earlier lines from other
 * hosts can overtake it. A line that arrives after that window is marked as late.
 */
export class LogMerger {
  #waiting: Waiting[] = [];
  #isSorted = true;
  #lastTsNs = 0n;
  #chars = 0;
  #windowMs = REORDER_MS;

  /** Waits longer for slow hosts, until the buffer fills up. After that, waiting would only limit the throughput. */
  preferOrder(): void {
    this.#windowMs = REORDER_STORED_MS;
  }

  add(line: LogsLine, nowMs: number): void {
    this.#waiting.push({ tsNs: BigInt(line[0]), arrivedMs: nowMs, line });
    this.#isSorted = false;
    this.#chars += line[4].length;
    if (this.isFull) {
      this.#windowMs = REORDER_MS;
    }
  }

  get isFull(): boolean {
    return this.#waiting.length > LINES_MAX || this.#chars > CHARS_MAX;
  }

  /** Removes and returns the lines that are due, in order. With `isEnd` it returns all. */
  take(nowMs: number, isEnd: boolean): LogsLine[] {
    if (!this.#isSorted) {
      this.#waiting.sort((a, b) => (a.tsNs < b.tsNs ? -1 : a.tsNs > b.tsNs ? 1 : a.arrivedMs - b.arrivedMs));
      this.#isSorted = true;
    }
    // Emit everything up to the last line that has waited long enough: the lines before it are older.
    const count =
      this.#waiting.findLastIndex(({ arrivedMs }) => isEnd || nowMs - arrivedMs >= this.#windowMs) + 1;
    return this.#waiting.splice(0, count).map(({ tsNs, line }) => {
      this.#chars -= line[4].length;
      const isLate = tsNs < this.#lastTsNs;
      this.#lastTsNs = isLate ? this.#lastTsNs : tsNs;
      return isLate ? withFlag(line) : line;
    });
  }
}

function withFlag([tsNs, taskIndex, stream, level, text, flags, ...marks]: LogsLine): LogsLine {
  return [tsNs, taskIndex, stream, level, text, flags | LOG_FLAG_LATE, ...marks];
}
