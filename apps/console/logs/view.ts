import { LevelCounts, type Histogram } from './histogram.ts';
import { createMatcher, type LogFilter, type Matcher } from './matcher.ts';
import { LogRing, type RingLimits, type LogLine } from './ring.ts';
import { isoTime, millisecondsOf } from './time.ts';

const MATCH_ALL: Matcher = { matches: () => true, isInRange: () => true, marksIn: () => [] };

export interface Counts {
  readonly E: number;
  readonly W: number;
  readonly I: number;
  readonly D: number;
}

/** A filtered view of the ring buffer, updated incrementally as lines are added and evicted. */
export class LogView {
  readonly #ring: LogRing;
  #matcher = MATCH_ALL;
  readonly #levels = new LevelCounts();
  #shown: number[] = [];
  #start = 0;
  readonly #counts = { E: 0, W: 0, I: 0, D: 0 };

  constructor(limits?: RingLimits) {
    this.#ring = new LogRing(limits);
  }

  get total(): number {
    return this.#ring.size;
  }

  get shownCount(): number {
    return this.#shown.length - this.#start;
  }

  /** Total lines per level, including evicted lines. Lines without a level count as `I`. */
  get counts(): Counts {
    return { ...this.#counts };
  }

  /** Sets the filter. For an invalid pattern, keeps the old filter and returns the error message. */
  setFilter(filter: LogFilter): string | undefined {
    const matcher = createMatcher(filter);
    if ('error' in matcher) {
      return matcher.error;
    }
    this.#matcher = matcher;
    this.#levels.clear();
    this.#shown = [];
    this.#start = 0;
    for (let seq = this.#ring.first; seq < this.#ring.end; seq += 1) {
      const line = this.#ring.at(seq);
      if (line !== undefined) {
        this.#index(line);
      }
    }
    return undefined;
  }

  #index(line: LogLine): void {
    if (this.#matcher.matches(line)) {
      this.#levels.add(line);
      if (this.#matcher.isInRange(line)) {
        this.#shown.push(line.seq);
      }
    }
  }

  push(line: Omit<LogLine, 'seq'>): void {
    const stored = this.#ring.push(line);
    this.#counts[stored.level ?? 'I'] += 1;
    this.#index(stored);
    while ((this.#shown[this.#start] ?? Number.MAX_SAFE_INTEGER) < this.#ring.first) {
      this.#start += 1;
    }
    if (this.#start > 4_096 && this.#start * 2 > this.#shown.length) {
      this.#shown = this.#shown.slice(this.#start);
      this.#start = 0;
    }
  }

  /** Returns the filtered lines from index `from` to `to` (exclusive), with their match offsets. */
  slice(from: number, to: number): readonly LogLine[] {
    return this.#linesOf(from, to).map((line) => {
      const marks = this.#matcher.marksIn(line.text);
      return marks.length === 0 ? line : { ...line, marks };
    });
  }

  #linesOf(from: number, to: number): readonly LogLine[] {
    const lines: LogLine[] = [];
    for (let index = Math.max(0, from); index < Math.min(to, this.shownCount); index += 1) {
      const line = this.#ring.at(this.#shown[this.#start + index] ?? -1);
      if (line !== undefined) {
        lines.push(line);
      }
    }
    return lines;
  }

  /** Returns the histogram of all buffered lines that match, ignoring the time range. */
  histogram(): Histogram | undefined {
    const oldest = this.#ring.first > 0 ? this.#ring.at(this.#ring.first) : undefined;
    if (oldest !== undefined) {
      this.#levels.dropBefore(millisecondsOf(oldest.tsNs));
    }
    return this.#levels.toHistogram();
  }

  /** Returns the filtered lines as text. */
  toText(nameOf: (task: number) => string): string {
    return this.#linesOf(0, this.shownCount)
      .map((line) => `${isoTime(line.tsNs)} ${nameOf(line.task)} ${line.text}`)
      .join('\n');
  }
}
