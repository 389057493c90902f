import type { LogsLine } from '@skep/contract';
import { LevelCounts, compareNs, latestNs, millisecondsOf } from '@skep/model/log-search';

import type { Cutoff } from './messages.ts';
import { LogRing, type LogLine } from './ring.ts';

/** The lines of one query: the pages that a search has found, and the new lines that follow them. */
export class LoadedLines {
  readonly ring = new LogRing();
  /** The cursor of the next page. Undefined if no older lines exist. */
  nextNs: string | undefined;
  /** Counts the lines that the server's histogram lacks. */
  readonly counts = new LevelCounts();
  /** The time of each task's newest line, by index. */
  readonly #newest = new Map<number, string>();
  /** The same at the start of the stream, which repeats some lines. */
  #known = new Map<number, string>();

  get newestMs(): number {
    return millisecondsOf(latestNs([...this.#newest.values()]));
  }

  get cutoff(): Cutoff | undefined {
    const { ring, nextNs } = this;
    if (ring.hasEvicted) {
      return { atMs: millisecondsOf(ring.at(ring.first)?.tsNs ?? '0'), reason: 'buffer' };
    }
    return nextNs === undefined
      ? undefined
      : { atMs: millisecondsOf(nextNs), reason: ring.isFull ? 'buffer' : 'page' };
  }

  /** @param lines newest first, and older than all loaded lines. */
  addOlder(lines: readonly LogsLine[], isCounted: boolean): void {
    this.ring.prepend(lines.map(toLine).reverse());
    for (const [tsNs, task, , level] of lines) {
      this.#newest.set(task, this.#newest.get(task) ?? tsNs);
      if (!isCounted) {
        this.counts.add(millisecondsOf(tsNs), level);
      }
    }
  }

  streamStarted(): void {
    this.#known = new Map(this.#newest);
  }

  /** Appends the lines that are neither loaded already nor part of an older page. */
  addNewer(lines: readonly LogsLine[]): void {
    for (const line of lines) {
      const [tsNs, task, , level] = line;
      if (compareNs(tsNs, this.#known.get(task) ?? '0') > 0 && compareNs(tsNs, this.nextNs ?? '0') >= 0) {
        this.#newest.set(task, tsNs);
        this.ring.push(toLine(line));
        this.counts.add(millisecondsOf(tsNs), level);
      }
    }
  }
}

function toLine([tsNs, task, , level, text, , marks]: LogsLine): Omit<LogLine, 'seq'> {
  return { tsNs, task, level, text, marks };
}
