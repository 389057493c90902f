import type { LogLevel } from '@skep/model/log-search';

/** A buffered log line. The timestamp is a string, because nanoseconds exceed the safe integer range. */
export interface LogLine {
  readonly seq: number;
  readonly tsNs: string;
  readonly task: number;
  readonly level: LogLevel | null;
  readonly text: string;
  /** The start and end offset of each match. */
  readonly marks: readonly number[] | undefined;
}

const LINES_MAX = 200_000;
const BYTES_MAX = 64 * 1024 * 1024;
/** The approximate memory per line, excluding its text. */
const LINE_OVERHEAD_BYTES = 96;

interface RingLimits {
  readonly lines: number;
  readonly bytes: number;
}

/**
 * Ring buffer of log lines, bounded by count and by size. Lines have consecutive sequence numbers, which can be negative.
 */
export class LogRing {
  hasEvicted = false;
  readonly #limits: RingLimits;
  #lines: LogLine[] = [];
  #first = 0;
  #start = 0;
  #bytes = 0;

  constructor(limits: RingLimits = { lines: LINES_MAX, bytes: BYTES_MAX }) {
    this.#limits = limits;
  }

  /** The sequence number of the oldest buffered line. */
  get first(): number {
    return this.#first;
  }

  get isFull(): boolean {
    return this.size >= this.#limits.lines || this.#bytes >= this.#limits.bytes;
  }

  get size(): number {
    return this.#lines.length - this.#start;
  }

  at(seq: number): LogLine | undefined {
    const index = seq - this.#first;
    return index < 0 ? undefined : this.#lines[this.#start + index];
  }

  /** Returns the lines from index `from` to `to` (exclusive). The oldest line has the index 0. */
  slice(from: number, to: number): readonly LogLine[] {
    return this.#lines.slice(this.#start + Math.max(0, from), this.#start + Math.max(0, to));
  }

  /** Adds older lines. It evicts none, so the caller must check `isFull`. */
  prepend(lines: readonly Omit<LogLine, 'seq'>[]): void {
    this.#first -= lines.length;
    this.#lines = [
      ...lines.map((line, index) => ({ ...line, seq: this.#first + index })),
      ...this.slice(0, Infinity),
    ];
    this.#start = 0;
    this.#bytes += lines.reduce((sum, line) => sum + bytesOf(line), 0);
  }

  push(line: Omit<LogLine, 'seq'>): void {
    this.#lines.push({ ...line, seq: this.#first + this.size });
    this.#bytes += bytesOf(line);
    while (this.size > this.#limits.lines || (this.#bytes > this.#limits.bytes && this.size > 1)) {
      this.#dropOldest();
    }
  }

  #dropOldest(): void {
    this.#bytes -= bytesOf(this.#lines[this.#start] ?? { text: '' });
    this.hasEvicted = true;
    this.#start += 1;
    this.#first += 1;
    // Compact only when half of the array is unused, for amortized constant time.
    if (this.#start > 4_096 && this.#start * 2 > this.#lines.length) {
      this.#lines = this.#lines.slice(this.#start);
      this.#start = 0;
    }
  }
}

function bytesOf({ text }: Pick<LogLine, 'text'>): number {
  return text.length * 2 + LINE_OVERHEAD_BYTES;
}
