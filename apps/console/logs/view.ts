import { LevelCounts, type Histogram } from './histogram.ts';
import { createMatcher, type LogFilter, type Matcher } from './matcher.ts';
import { LogRing, type RingLimits, type ShownLine } from './ring.ts';
import { isoTime, millisecondsOf } from './time.ts';

const ALL: Matcher = { matches: () => true, isInCut: () => true, marksIn: () => [] };

export interface Counts {
  readonly E: number;
  readonly W: number;
  readonly I: number;
  readonly D: number;
}

/** The ring and the numbers of the lines that pass the filter, kept in step as lines come and go. */
export class LogView {
  readonly #ring: LogRing;
  #matcher = ALL;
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

  /** Lines per level since the beginning; lines without a level count as `I`. */
  get counts(): Counts {
    return { ...this.#counts };
  }

  /** Changes the filter; a bad pattern changes nothing and is returned in words. */
  setFilter(filter: LogFilter): string | undefined {
    const made = createMatcher(filter);
    if ('error' in made) {
      return made.error;
    }
    this.#matcher = made;
    this.#levels.clear();
    this.#shown = [];
    this.#start = 0;
    for (let seq = this.#ring.first; seq < this.#ring.end; seq += 1) {
      const line = this.#ring.at(seq);
      if (line !== undefined) {
        this.#consider(line);
      }
    }
    return undefined;
  }

  #consider(line: ShownLine): void {
    if (this.#matcher.matches(line)) {
      this.#levels.add(line);
      if (this.#matcher.isInCut(line)) {
        this.#shown.push(line.seq);
      }
    }
  }

  push(line: Omit<ShownLine, 'seq'>): void {
    const kept = this.#ring.push(line);
    this.#counts[kept.level ?? 'I'] += 1;
    this.#consider(kept);
    while ((this.#shown[this.#start] ?? Number.MAX_SAFE_INTEGER) < this.#ring.first) {
      this.#start += 1;
    }
    if (this.#start > 4_096 && this.#start * 2 > this.#shown.length) {
      this.#shown = this.#shown.slice(this.#start);
      this.#start = 0;
    }
  }

  /** Lines `from` (0-based, of those shown) up to `to`, exclusive, with the places that the pattern found. */
  slice(from: number, to: number): readonly ShownLine[] {
    return this.#linesOf(from, to).map((line) => {
      const marks = this.#matcher.marksIn(line.text);
      return marks.length === 0 ? line : { ...line, marks };
    });
  }

  #linesOf(from: number, to: number): readonly ShownLine[] {
    const lines: ShownLine[] = [];
    for (let index = Math.max(0, from); index < Math.min(to, this.shownCount); index += 1) {
      const line = this.#ring.at(this.#shown[this.#start + index] ?? -1);
      if (line !== undefined) {
        lines.push(line);
      }
    }
    return lines;
  }

  /** What the filter lets through over all the time that is kept, whatever part of it is looked at. */
  histogram(): Histogram | undefined {
    const oldest = this.#ring.first > 0 ? this.#ring.at(this.#ring.first) : undefined;
    if (oldest !== undefined) {
      this.#levels.forgetBefore(millisecondsOf(oldest.tsNs));
    }
    return this.#levels.toHistogram();
  }

  /** Everything shown as text, one line each. */
  toText(nameOf: (task: number) => string): string {
    return this.#linesOf(0, this.shownCount)
      .map((line) => `${isoTime(line.tsNs)} ${nameOf(line.task)} ${line.text}`)
      .join('\n');
  }
}
