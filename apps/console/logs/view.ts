import { LEVELS, LevelCounts, type Histogram } from './histogram.ts';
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

/** Why a log does not start with its first line. */
export interface Cutoff {
  /** The log is complete from this time. */
  readonly atMs: number;
  /** `tail`: older lines were not requested. `buffer`: they were evicted. */
  readonly reason: 'tail' | 'buffer';
}

const noCounts = () => ({ E: 0, W: 0, I: 0, D: 0 });

/** A filtered view of the ring buffer, updated incrementally as lines are added and evicted. */
export class LogView {
  readonly #ring: LogRing;
  #matcher = MATCH_ALL;
  readonly #levels = new LevelCounts();
  #shown: number[] = [];
  #start = 0;
  readonly #counts = noCounts();
  #startMs: number | undefined;
  /** The buffered lines before `#startMs`. */
  #cutCounts = noCounts();
  /** The time of the newest evicted line. */
  #evictedMs: number | undefined;

  constructor(limits?: RingLimits) {
    this.#ring = new LogRing(limits, (line) => {
      this.#evictedMs = Math.max(this.#evictedMs ?? 0, millisecondsOf(line.tsNs));
      if (this.#isCut(line)) {
        this.#cutCounts[line.level ?? 'I'] -= 1;
        this.#counts[line.level ?? 'I'] -= 1;
      }
    });
  }

  get total(): number {
    return LEVELS.reduce((rest, level) => rest - this.#cutCounts[level], this.#ring.size);
  }

  get cutoff(): Cutoff | undefined {
    if (this.#evictedMs !== undefined) {
      return { atMs: Math.max(this.#evictedMs, this.#startMs ?? 0), reason: 'buffer' };
    }
    return this.#startMs === undefined ? undefined : { atMs: this.#startMs, reason: 'tail' };
  }

  get shownCount(): number {
    return this.#shown.length - this.#start;
  }

  /** Total lines per level, including evicted lines. Lines without a level count as `I`. */
  get counts(): Counts {
    const counts = noCounts();
    for (const level of LEVELS) {
      counts[level] = this.#counts[level] - this.#cutCounts[level];
    }
    return counts;
  }

  /** Hides the lines before a time. Only some tasks have lines there, so the others would seem to be silent. */
  setStart(startMs: number | undefined): void {
    if (startMs !== this.#startMs) {
      this.#startMs = startMs;
      this.#reindex();
    }
  }

  #isCut({ tsNs }: LogLine): boolean {
    return this.#startMs !== undefined && millisecondsOf(tsNs) < this.#startMs;
  }

  /** Sets the filter. For an invalid pattern, keeps the old filter and returns the error message. */
  setFilter(filter: LogFilter): string | undefined {
    const matcher = createMatcher(filter);
    if ('error' in matcher) {
      return matcher.error;
    }
    this.#matcher = matcher;
    this.#reindex();
    return undefined;
  }

  #reindex(): void {
    this.#cutCounts = noCounts();
    this.#levels.clear();
    this.#shown = [];
    this.#start = 0;
    for (let seq = this.#ring.first; seq < this.#ring.end; seq += 1) {
      const line = this.#ring.at(seq);
      if (line !== undefined) {
        this.#index(line);
      }
    }
  }

  #index(line: LogLine): void {
    if (this.#isCut(line)) {
      this.#cutCounts[line.level ?? 'I'] += 1;
    } else if (this.#matcher.matches(line)) {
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

  /** Returns the number of filtered lines before a time. Lines arrive in order, apart from a few late ones. */
  countBefore(atMs: number): number {
    let [low, high] = [0, this.shownCount];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const isBefore = this.#linesOf(middle, middle + 1).some(({ tsNs }) => millisecondsOf(tsNs) < atMs);
      [low, high] = isBefore ? [middle + 1, high] : [low, middle];
    }
    return low;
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
    const oldest = this.#ring.at(this.#ring.first);
    if (oldest !== undefined && this.#evictedMs !== undefined) {
      this.#levels.dropBefore(Math.max(this.#evictedMs, millisecondsOf(oldest.tsNs)));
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
