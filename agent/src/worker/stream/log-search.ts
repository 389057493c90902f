import { SwarmError, isSwarmError, toErrorRecord } from '@skep/kernel';
import { LevelCounts, LogPage, compareNs, latestNs } from '@skep/model/log-search';
import type { FoundLine, LogSearchOpen, LogSearchProgress } from '@skep/wire';

import type { LogScan, ScanQuery } from '../../engine/api/log-scan.ts';
import { pump, type OpenStream } from './open-stream.ts';

/** A search stops after this time, and reports how far it got. */
const TIME_LIMIT_MS = 10_000;
/** Each search holds at most one page in memory. */
const SEARCHES_MAX = 16;
/** The interval of progress reports. Lines are sent at once. */
const REPORT_MS = 100;

type OpenScan = (log: LogSearchOpen['logs'][number], query: ScanQuery) => Promise<LogScan>;

/** Serves the log searches of this node, within their limits. */
export class LogSearches {
  readonly #openScan: OpenScan;
  readonly #nowMs: () => number;
  #count = 0;

  constructor(openScan: OpenScan, monotonicMs = (): number => performance.now()) {
    this.#openScan = openScan;
    this.#nowMs = monotonicMs;
  }

  async serve(stream: OpenStream, open: LogSearchOpen): Promise<void> {
    if (this.#count >= SEARCHES_MAX) {
      throw new SwarmError(
        'resource_exhausted',
        `the node has reached the limit of ${String(SEARCHES_MAX)} concurrent log searches; try again later`,
      );
    }
    this.#count += 1;
    const search = new LogSearch(stream, open);
    const endMs = this.#nowMs() + TIME_LIMIT_MS;
    const timer = setInterval(() => void search.report(), REPORT_MS);
    try {
      await search.open(this.#openScan);
      do {
        await search.step();
      } while (!search.isDone && (this.#nowMs() < endMs || !search.hasAdvanced));
    } finally {
      clearInterval(timer);
      await search.report();
      this.#count -= 1;
      await search.close();
    }
  }
}

/** Searches several logs together. It always continues the one that is furthest behind, so lines come newest first. */
class LogSearch {
  readonly #stream: OpenStream;
  readonly #request: LogSearchOpen;
  readonly #startedAtMs = Date.now();
  /** By index in the request. */
  readonly #scans = new Map<number, LogScan>();
  readonly #page: LogPage<FoundLine>;
  #searchedFromNs: string | undefined;
  /** What the next report contains. */
  #lines: FoundLine[] = [];
  #counts = new LevelCounts();
  #failures: LogSearchProgress['failures'] = [];
  #sending: Promise<void> = Promise.resolve();

  constructor(stream: OpenStream, request: LogSearchOpen) {
    this.#stream = stream;
    this.#request = request;
    this.#page = new LogPage(request.limit);
  }

  get isDone(): boolean {
    const hasEnough = this.#page.isFull && !this.#request.withHistogram;
    return hasEnough || this.#searchedFromNs === '0' || this.#stream.abort.signal.aborted;
  }

  /** Until it has, the time limit does not apply, so that continuing a search always makes progress. */
  get hasAdvanced(): boolean {
    return this.#searchedFromNs !== this.#request.beforeNs;
  }

  async open(openScan: OpenScan): Promise<void> {
    const { logs, filter, sinceNs, beforeNs } = this.#request;
    for (const [index, log] of logs.entries()) {
      if (this.#stream.abort.signal.aborted) {
        return;
      }
      try {
        this.#scans.set(index, await openScan(log, { filter, sinceNs, beforeNs }));
      } catch (error: unknown) {
        this.#fail(index, error);
      }
    }
  }

  async step(): Promise<void> {
    const newestNs = this.#newestUnsearched();
    const next = [...this.#scans].find(([, { fromNs }]) => fromNs === newestNs && fromNs !== '0');
    if (next !== undefined) {
      await this.#advance(...next);
    }
    // The time can rise again in a log whose clock was set back.
    const fromNs = this.#newestUnsearched();
    const previousNs = this.#searchedFromNs ?? fromNs;
    this.#searchedFromNs = compareNs(fromNs, previousNs) < 0 ? fromNs : previousNs;
    this.#lines = [...this.#lines, ...this.#page.take(this.#searchedFromNs)];
    if (this.#lines.length > 0) {
      await this.report();
    }
  }

  /** Sends what is new. Reports are serialized, because a large one takes several parts of the stream. */
  report(): Promise<void> {
    const progress: LogSearchProgress = {
      startedAtMs: this.#startedAtMs,
      lines: this.#lines,
      fromNs: this.#searchedFromNs && this.#page.fromNs,
      isPageFull: this.#page.isFull,
      searchedFromNs: this.#searchedFromNs,
      histogram: this.#request.withHistogram ? this.#counts.toHistogram() : undefined,
      failures: this.#failures,
    };
    [this.#lines, this.#counts, this.#failures] = [[], new LevelCounts(), []];
    const data = Buffer.from(`${JSON.stringify(progress)}\n`);
    this.#sending = this.#sending.then(() => pump(this.#stream, [data], 'stdout'));
    return this.#sending;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#scans.values()].map((scan) => scan.close()));
  }

  #newestUnsearched(): string {
    return latestNs([...this.#scans.values()].map(({ fromNs }) => fromNs));
  }

  async #advance(log: number, scan: LogScan): Promise<void> {
    try {
      const limit = this.#page.isFull ? 0 : this.#request.limit;
      const { lines, histogram } = await scan.next({ limit, signal: this.#stream.abort.signal });
      this.#page.add(lines.map((line) => ({ ...line, log })));
      if (histogram !== undefined) {
        this.#counts.merge(histogram);
      }
    } catch (error: unknown) {
      // The other logs would block the thread in the same way.
      if (isSwarmError(error, 'deadline_exceeded')) {
        throw error;
      }
      this.#scans.delete(log);
      this.#fail(log, error);
      await scan.close();
    }
  }

  #fail(log: number, error: unknown): void {
    const { code, message } = toErrorRecord(error);
    this.#failures.push({ log, code, message });
  }
}
