import type { LogsGap, LogsLine, LogsSelect, LogsServerFrame, LogsTask } from '@skep/contract';
import {
  LevelCounts,
  compareNs,
  millisecondsOf,
  nanosecondsOf,
  type LogHistogram,
} from '@skep/model/log-search';

import { lineKey, timeOfKey } from './line-key.ts';
import { LoadedLines } from './loaded-lines.ts';
import type { SocketHandler } from './log-socket.ts';
import { INITIAL_STATE, type LogQuery, type LogsState } from './messages.ts';
import { hasAddedSources } from './selection.ts';
import type { TaskIndexes } from './task-indexes.ts';

const FIRST_PAGE_LINES = 500;
const OLDER_PAGE_LINES = 5_000;
/** The lines of different nodes arrive out of order, so a stream resumes this long before its newest line. */
const OVERLAP_MS = 5_000;
/** The context of a linked line reaches this far behind it, or less if that has too many lines. */
const CONTEXT_MS = 86_400_000;
const CONTEXT_LINES_MIN = 100;

type Frame<T> = Extract<LogsServerFrame, { t: T }>;
type Status = Pick<LogsState, 'search' | 'socket' | 'error' | 'countedFromMs'>;

interface SessionPorts {
  readonly connect: (handler: SocketHandler) => () => void;
  readonly tasks: TaskIndexes;
  /** `isLive`: only followed lines have changed. */
  readonly onChange: (isLive: boolean) => void;
}

/** Runs one query: it searches for the newest lines, follows new ones, and loads older pages on request. */
export class LogSession {
  loaded = new LoadedLines();
  status: Status = INITIAL_STATE;
  readonly #ports: SessionPorts;
  readonly #query: LogQuery;
  readonly #startedAtMs = Date.now();
  readonly #sinceMs: number | undefined;
  readonly #lineNs: string | undefined;
  readonly #closers = new Map<'first' | 'older' | 'follow', () => void>();
  readonly #gaps = new Map<string, LogsGap>();
  #select: LogsSelect;
  #histogram: LogHistogram | undefined;
  #isCounting = false;
  #boundarySeq: number | undefined;
  #followFromMs: number | undefined;

  constructor(ports: SessionPorts, select: LogsSelect, query: LogQuery) {
    this.#ports = ports;
    this.#select = select;
    this.#query = query;
    this.#sinceMs = query.range?.fromMs ?? (query.lastMs && this.#startedAtMs - query.lastMs);
    this.#lineNs = timeOfKey(query.line);
    this.#search(CONTEXT_MS);
  }

  /** Counting all lines of an unfiltered log is too expensive for each visit, so its histogram has the loaded lines. */
  get #isCounted(): boolean {
    return this.#query.filter !== undefined || this.#sinceMs !== undefined;
  }

  get state(): Pick<LogsState, keyof Status | 'gaps' | 'cutoff' | 'shown' | 'boundary'> {
    const { search, socket, error, countedFromMs } = this.status;
    const { ring, cutoff } = this.loaded;
    return {
      search,
      socket,
      error,
      cutoff,
      countedFromMs: this.#isCounted ? countedFromMs : cutoff?.atMs,
      gaps: [...this.#gaps.values()].filter((gap, _, gaps) => !isRepeated(gap, gaps)),
      shown: ring.size,
      boundary: Math.max(-1, (this.#boundarySeq ?? -Infinity) - ring.first),
    };
  }

  get histogram(): LogHistogram | undefined {
    const counts = new LevelCounts();
    for (const part of [this.#histogram, this.loaded.counts.toHistogram()].filter(
      (each) => each !== undefined,
    )) {
      counts.merge(part);
    }
    if (this.#sinceMs !== undefined) {
      counts.cover(this.#sinceMs);
      counts.cover((this.#query.range?.toMs ?? this.#startedAtMs) - 1);
    }
    return counts.toHistogram();
  }

  loadOlder(): void {
    if (this.status.search !== 'searching' && this.loaded.cutoff?.reason === 'page') {
      this.#boundarySeq = this.loaded.ring.first;
      this.#searchOlder(OLDER_PAGE_LINES);
    }
  }

  /** The next connection omits removed objects, because one missing object fails the entire request. */
  reselect(select: LogsSelect): void {
    const hasGrown = hasAddedSources(select, this.#select);
    this.#select = select;
    if (this.#followFromMs !== undefined && (hasGrown || this.status.socket === 'ended')) {
      this.#follow(this.#followFromMs);
    } else if (this.status.socket === 'ended' && this.status.error !== undefined) {
      this.#search(CONTEXT_MS);
    }
  }

  close(): void {
    this.#closers.forEach((close) => close());
  }

  #update(part: Partial<Status>): void {
    this.status = { ...this.status, ...part };
    this.#ports.onChange(false);
  }

  /** Opens a socket, and gives its handler the lines with the task indexes of this viewer. */
  #connect(name: 'first' | 'older' | 'follow', handler: SocketHandler): void {
    const tasks = new Map<number, LogsTask>();
    const onFrame = (frame: LogsServerFrame): void => {
      if (frame.t === 'tasks') {
        frame.add.forEach((task) => tasks.set(task[0], this.#ports.tasks.add(task)));
      } else if (frame.t === 'error') {
        this.#update({ error: frame.message });
      } else if (frame.t === 'src' && frame.state !== 'ended') {
        this.#addGaps([gapOf(frame, tasks.get(frame.taskIndex))]);
      } else if (frame.t === 'l' || frame.t === 'found') {
        const b = frame.b.map(([tsNs, task, ...rest]): LogsLine => [
          tsNs,
          tasks.get(task)?.[0] ?? 0,
          ...rest,
        ]);
        handler.onFrame({ t: frame.t, b });
      } else {
        handler.onFrame(frame);
      }
    };
    this.#closers.get(name)?.();
    this.#closers.set(name, this.#ports.connect({ ...handler, onFrame }));
  }

  #addGaps(gaps: readonly LogsGap[]): void {
    for (const gap of gaps) {
      this.#gaps.set(JSON.stringify([gap.code, gap.node, gap.task]), gap);
    }
    this.#update({});
  }

  #request(limit: number, beforeNs: string | undefined) {
    const { filter, omit, isRunningOnly } = this.#query;
    const sinceMs = this.#sinceMs;
    return {
      t: 'search',
      select: this.#select,
      filter,
      omit,
      isRunningOnly,
      sinceMs,
      beforeNs,
      limit,
    } as const;
  }

  /** Loads the first page and the histogram. */
  #search(contextMs: number): void {
    const lineNs = this.#lineNs;
    const endMs = lineNs === undefined ? this.#query.range?.toMs : millisecondsOf(lineNs) + 1 + contextMs;
    const found: LogsLine[] = [];
    let [hasPage, hasEnded] = [false, false];
    const withHistogram = this.#isCounted;
    this.#connect('first', {
      request: () => {
        this.loaded = new LoadedLines();
        found.length = 0;
        this.#update({ error: undefined, search: 'searching', socket: 'connecting' });
        const beforeNs = endMs === undefined ? undefined : nanosecondsOf(endMs);
        return { ...this.#request(FIRST_PAGE_LINES, beforeNs), withHistogram };
      },
      onFrame: (frame) => {
        if (frame.t === 'found' && lineNs !== undefined) {
          found.push(...frame.b);
        } else if (frame.t === 'found') {
          this.loaded.addOlder(frame.b, withHistogram);
          this.#update({});
        } else if (frame.t === 'page') {
          hasPage = true;
          this.#takeFirstPage(frame, found, contextMs);
        } else if (frame.t === 'progress' && withHistogram) {
          this.#histogram = frame.histogram;
          this.#update({ countedFromMs: frame.searchedFromMs });
          this.#addGaps(frame.gaps);
        }
        hasEnded ||= frame.t === 'end';
      },
      onClose: (isRefused) => {
        if (!hasPage) {
          this.#update({ search: isRefused ? 'done' : 'searching', socket: isRefused ? 'ended' : 'lost' });
        } else if (this.#isCounting) {
          this.#isCounting = false;
          // A lost connection leaves the histogram incomplete.
          const { countedFromMs = hasEnded ? undefined : this.loaded.cutoff?.atMs } = this.status;
          this.#update({ search: this.status.search === 'searching' ? 'searching' : 'done', countedFromMs });
        }
        return !hasPage && !isRefused;
      },
    });
  }

  #takeFirstPage(page: Frame<'page'>, context: readonly LogsLine[], contextMs: number): void {
    const lineNs = this.#lineNs;
    if (lineNs !== undefined && contextMs > 0 && compareNs(page.nextNs ?? '0', lineNs) > 0) {
      // The page ends before it reaches the line. The time that it covers suggests a range that fits.
      const pageMs = millisecondsOf(context[0]?.[0] ?? '0') - millisecondsOf(page.nextNs ?? '0');
      this.#search(Math.max(0, Math.floor(Math.min(contextMs / 4, pageMs / 2))));
      return;
    }
    this.loaded.nextNs = page.nextNs;
    this.#addGaps(page.gaps);
    this.#isCounting = this.#isCounted;
    this.#pageEnded();
    if (lineNs === undefined && this.#query.range === undefined) {
      this.#follow(page.followFromMs);
    } else {
      this.#update({ socket: 'ended' });
    }
    if (lineNs !== undefined) {
      this.#showContext(context);
    }
  }

  #pageEnded(): void {
    this.#update({ search: this.#isCounting ? 'counting' : 'done' });
  }

  #showContext(context: readonly LogsLine[]): void {
    const { ring, nextNs } = this.loaded;
    this.loaded.addOlder(context, false);
    const lines = ring.slice(0, ring.size);
    const index = lines.findIndex((line) => line.tsNs === this.#lineNs && lineKey(line) === this.#query.line);
    this.#boundarySeq = lines[index]?.seq;
    if (index < CONTEXT_LINES_MIN && nextNs !== undefined) {
      this.#searchOlder(CONTEXT_LINES_MIN);
    }
  }

  /** Adds a page only when it is complete, so that a lost connection leaves no hole. */
  #searchOlder(limit: number): void {
    let found: LogsLine[] = [];
    let hasPage = false;
    this.#update({ search: 'searching', error: undefined });
    this.#connect('older', {
      request: () => {
        found = [];
        return this.#request(limit, this.loaded.nextNs);
      },
      onFrame: (frame) => {
        if (frame.t === 'found') {
          found.push(...frame.b);
        } else if (frame.t === 'page') {
          hasPage = true;
          this.loaded.addOlder(found, this.#isCounted);
          this.loaded.nextNs = frame.nextNs;
          this.#gaps.forEach(({ code }, key) => code === 'timeLimit' && this.#gaps.delete(key));
          this.#addGaps(frame.gaps);
        }
      },
      onClose: (isRefused) => {
        if (hasPage || isRefused) {
          this.#pageEnded();
        }
        return !hasPage && !isRefused;
      },
    });
  }

  #follow(fromMs: number): void {
    const { filter, omit } = this.#query;
    this.#followFromMs = fromMs;
    let isFinal = false;
    this.#connect('follow', {
      request: () => {
        this.loaded.streamStarted();
        this.#update({ socket: 'open', error: undefined });
        const sinceMs = Math.max(fromMs, this.loaded.newestMs - OVERLAP_MS);
        return { t: 'start', select: this.#select, follow: true, filter, omit, sinceMs };
      },
      onFrame: (frame) => {
        if (frame.t === 'l') {
          this.loaded.addNewer(frame.b);
          this.#ports.onChange(true);
        } else if (frame.t === 'end') {
          // Services, stacks and nodes can gain tasks.
          const { services, stacks, nodes } = this.#select;
          isFinal = frame.isFinal === true || (services ?? stacks ?? nodes) === undefined;
        }
      },
      onClose: (isRefused) => {
        this.#update({ socket: isFinal || isRefused ? 'ended' : 'lost' });
        return !isFinal && !isRefused;
      },
    });
  }
}

/** A stream fails again for each task on a node, or with a driver, that the search has already named. */
function isRepeated(gap: LogsGap, gaps: readonly LogsGap[]): boolean {
  const named = gaps.filter(({ code }) => code !== 'stream' && code !== 'timeLimit');
  return (
    gap.code === 'stream' && named.some(({ node, task = gap.task }) => node === gap.node && task === gap.task)
  );
}

/** Converts the warning of a stream to the form that a search reports. */
function gapOf({ message = '', notice }: Frame<'src'>, task: LogsTask | undefined): LogsGap {
  if (task !== undefined) {
    const [, , service, slot, node] = task;
    return {
      code: 'stream',
      node,
      task: slot > 0 ? `${service}.${String(slot)}` : `${service}@${node}`,
      message,
    };
  }
  return notice?.code === 'nodeUnreachable'
    ? { code: 'unreachable', node: notice.node, message }
    : { code: 'truncated', message };
}
