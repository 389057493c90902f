/** A page ends at this much text, even if it has fewer lines than its limit. */
const PAGE_CHARS_MAX = 4 * 1024 * 1024;

/** Compares two times in decimal nanoseconds since the epoch. They exceed the range of safe integers. */
export function compareNs(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : Number(a > b));
}

/** Returns the latest of the times, or `0`. */
export function latestNs(times: readonly string[]): string {
  return times.reduce((latest, each) => (compareNs(each, latest) > 0 ? each : latest), '0');
}

export function nextNs(tsNs: string): string {
  return String(BigInt(tsNs) + 1n);
}

export function nanosecondsOf(ms: number): string {
  return String(BigInt(ms) * 1_000_000n);
}

export function millisecondsOf(tsNs: string): number {
  return Number(tsNs.slice(0, -6));
}

/**
 * Merges the matches of several sources into one page of the newest lines, in bounded memory. A page never ends between
 * two lines of the same time, so a time is a complete cursor for pagination.
 */
export class LogPage<Line extends { readonly tsNs: string; readonly text: string }> {
  /** Newest first. */
  #pending: Line[] = [];
  #linesLeft: number;
  #charsLeft = PAGE_CHARS_MAX;
  #hasDropped = false;
  #fromNs = '0';
  #isFull = false;

  constructor(limit: number) {
    this.#linesLeft = limit;
  }

  get isFull(): boolean {
    return this.#isFull;
  }

  /** All matches from this time on have been taken. `0` means that no older ones exist. */
  get fromNs(): string {
    return this.#fromNs;
  }

  /** Adds lines. Those of the same time and source must be in reverse order of output. */
  add(lines: readonly Line[]): void {
    if (this.#isFull || lines.length === 0) {
      return;
    }
    const sorted = [...this.#pending, ...lines].sort((a, b) => compareNs(b.tsNs, a.tsNs));
    let chars = 0;
    const end = sorted.findIndex(({ tsNs, text }, index) => {
      const isOver = index >= this.#linesLeft || chars >= this.#charsLeft;
      chars += text.length;
      return isOver && tsNs !== sorted[index - 1]?.tsNs;
    });
    this.#hasDropped ||= end !== -1;
    this.#pending = end === -1 ? sorted : sorted.slice(0, end);
  }

  /** Removes and returns the lines whose place is final, because every source is complete from `fromNs` on. */
  take(fromNs: string): Line[] {
    if (this.#isFull) {
      return [];
    }
    const end = this.#pending.findIndex(({ tsNs }) => compareNs(tsNs, fromNs) < 0);
    const lines = this.#pending.splice(0, end === -1 ? this.#pending.length : end);
    this.#linesLeft -= lines.length;
    this.#charsLeft -= lines.reduce((sum, { text }) => sum + text.length, 0);
    this.#isFull = this.#linesLeft <= 0 || this.#charsLeft <= 0;
    this.#fromNs = this.#isFull && this.#hasDropped ? (lines.at(-1)?.tsNs ?? fromNs) : fromNs;
    return lines;
  }
}
