/** A buffered log line. The timestamp is a string, because nanoseconds exceed the safe integer range. */
export interface LogLine {
  readonly seq: number;
  readonly tsNs: string;
  readonly task: number;
  readonly isErr: boolean;
  readonly level: 'E' | 'W' | 'I' | 'D' | null;
  readonly text: string;
  readonly isLate: boolean;
  /** Match offsets from `Matcher.marksIn`. Set only on lines sent to the page. */
  readonly marks?: readonly number[];
}

export const LINES_MAX = 200_000;
export const BYTES_MAX = 64 * 1024 * 1024;
/** The approximate memory per line, excluding its text. */
const LINE_OVERHEAD_BYTES = 96;

export interface RingLimits {
  readonly lines: number;
  readonly bytes: number;
}

/**
 * Ring buffer of log lines, bounded by count and by size. Lines get sequence numbers from 0, which are never reused.
 */
export class LogRing {
  readonly #limits: RingLimits;
  readonly #onEvict: ((line: LogLine) => void) | undefined;
  #lines: LogLine[] = [];
  #first = 0;
  #start = 0;
  #bytes = 0;

  constructor(
    limits: RingLimits = { lines: LINES_MAX, bytes: BYTES_MAX },
    onEvict?: (line: LogLine) => void,
  ) {
    this.#limits = limits;
    this.#onEvict = onEvict;
  }

  /** The sequence number of the oldest buffered line. */
  get first(): number {
    return this.#first;
  }

  /** The sequence number of the next line. */
  get end(): number {
    return this.#first + this.size;
  }

  get size(): number {
    return this.#lines.length - this.#start;
  }

  at(seq: number): LogLine | undefined {
    const index = seq - this.#first;
    return index < 0 ? undefined : this.#lines[this.#start + index];
  }

  push(line: Omit<LogLine, 'seq'>): LogLine {
    const stored: LogLine = { ...line, seq: this.end };
    this.#lines.push(stored);
    this.#bytes += line.text.length * 2 + LINE_OVERHEAD_BYTES;
    while (this.size > this.#limits.lines || (this.#bytes > this.#limits.bytes && this.size > 1)) {
      this.#dropOldest();
    }
    return stored;
  }

  #dropOldest(): void {
    const oldest = this.#lines[this.#start];
    this.#bytes -= (oldest?.text.length ?? 0) * 2 + LINE_OVERHEAD_BYTES;
    if (oldest !== undefined) {
      this.#onEvict?.(oldest);
    }
    this.#start += 1;
    this.#first += 1;
    // Compact only when half of the array is unused, for amortized constant time.
    if (this.#start > 4_096 && this.#start * 2 > this.#lines.length) {
      this.#lines = this.#lines.slice(this.#start);
      this.#start = 0;
    }
  }
}
