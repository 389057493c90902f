import type { LogsClientFrame, LogsGap, LogsLine, LogsServerFrame } from '@skep/contract';
import { processTimers } from '@skep/io/timers';
import { defined, every } from '@skep/kernel';
import {
  LevelCounts,
  LogPage,
  compareNs,
  latestNs,
  millisecondsOf,
  nanosecondsOf,
  nextNs,
  type LogFilter,
} from '@skep/model/log-search';
import type { FoundLine, LogSearchProgress } from '@skep/wire';

import { toSwarmError } from '../request/problem.filter.ts';
import { searchNode, type NodeQuery, type SearchTarget } from './log-search-node.ts';
import { slotNameOf, type LogTask } from './log-sources.ts';

const PROGRESS_MS = 200;
const FRAME_CHARS_MAX = 256 * 1024;
/** Output is timestamped shortly before it is stored, so following starts this long before the search. */
const FOLLOW_OVERLAP_MS = 2_000;
const GAPS_MAX = 50;

export type Search = Extract<LogsClientFrame, { t: 'search' }>;

export interface SearchScope {
  readonly startedAtMs: number;
  /** All selected tasks, including the omitted ones. */
  readonly tasks: readonly LogTask[];
  readonly targets: readonly SearchTarget[];
  /** What the selection already lacks. */
  readonly gaps: readonly LogsGap[];
}

/** The progress of one node. The times are undefined until it has opened its logs. */
interface NodeState {
  readonly node: string;
  fromNs: string | undefined;
  searchedFromNs: string | undefined;
  isPageFull: boolean;
  hasEnded: boolean;
}

/**
 * Runs one page of a search on all nodes. A match is sent as soon as every node has searched back to its time, so the
 * client receives the matches in order. A node that fails becomes a gap, and the others continue.
 */
export class LogSearch {
  readonly #frame: Search;
  readonly #send: (frame: LogsServerFrame) => void;
  readonly #abort = new AbortController();
  /** `log` is the index of the task in the scope. */
  readonly #page: LogPage<FoundLine>;
  readonly #counts = new LevelCounts();
  readonly #gaps = new Map<string, LogsGap>();
  #nodes: readonly NodeState[] = [];
  #startedAtMs = 0;
  #isPageSent = false;

  constructor(frame: Search, send: (frame: LogsServerFrame) => void) {
    this.#frame = frame;
    this.#send = (response) => (this.#abort.signal.aborted ? undefined : send(response));
    this.#page = new LogPage(frame.limit);
  }

  async run({ startedAtMs, tasks, targets, gaps }: SearchScope): Promise<void> {
    if (this.#abort.signal.aborted) {
      return;
    }
    this.#startedAtMs = startedAtMs;
    gaps.forEach((gap) => this.#addGap(gap));
    const indexes = new Map(tasks.map(({ id }, index) => [id, index]));
    this.#send({
      t: 'tasks',
      add: tasks.map(({ id, service, slot, node, version }, index) => [
        index,
        id,
        service,
        slot,
        node,
        version,
      ]),
    });
    const searches = targets.map((target): [SearchTarget, NodeState] => [
      target,
      { node: target.node, fromNs: undefined, searchedFromNs: undefined, isPageFull: false, hasEnded: false },
    ]);
    this.#nodes = searches.map(([, state]) => state);
    const stop = every(processTimers, PROGRESS_MS, () => this.#sendProgress());
    try {
      await Promise.all(searches.map(([target, state]) => this.#search(target, state, indexes)));
    } finally {
      stop();
    }
    this.#release();
    this.#sendProgress();
    this.#send({ t: 'end' });
  }

  /** Cancels the search on the nodes. */
  close(): void {
    this.#abort.abort();
  }

  async #search(target: SearchTarget, state: NodeState, indexes: ReadonlyMap<string, number>): Promise<void> {
    const onProgress = ({
      lines,
      histogram,
      failures,
      startedAtMs,
      ...position
    }: LogSearchProgress): void => {
      Object.assign(state, position);
      this.#startedAtMs = Math.min(this.#startedAtMs, startedAtMs);
      this.#page.add(
        lines.map((line) => ({ ...line, log: indexes.get(target.tasks[line.log]?.id ?? '') ?? 0 })),
      );
      if (histogram !== undefined) {
        this.#counts.merge(histogram);
      }
      for (const failure of failures) {
        const task = target.tasks[failure.log];
        this.#addGap(taskGap(target.node, task === undefined ? '' : slotNameOf(task), failure));
      }
      this.#release();
    };
    try {
      await searchNode(target, queryOf(this.#frame), this.#abort.signal, onProgress);
    } catch (error: unknown) {
      this.#addGap(nodeGap(target.node, toSwarmError(error), this.#frame));
      // The other nodes no longer wait for this one.
      state.fromNs = state.isPageFull ? state.fromNs : '0';
      state.searchedFromNs = '0';
    }
    state.hasEnded = true;
    this.#release();
  }

  /** Sends the lines that no node can precede anymore, and ends the page if no more can follow. */
  #release(): void {
    const times = this.#nodes.flatMap(({ fromNs }) => fromNs ?? []);
    if (this.#isPageSent || times.length < this.#nodes.length) {
      return;
    }
    const fromNs = latestNs(times);
    this.#sendLines(this.#page.take(fromNs));
    const last = this.#nodes.filter(
      (state) => state.fromNs === fromNs && (state.isPageFull || state.hasEnded),
    );
    if (!this.#page.isFull && fromNs !== '0' && last.length === 0) {
      return;
    }
    const isLimited = !this.#page.isFull && fromNs !== '0';
    const limited = isLimited ? last.filter(({ isPageFull }) => !isPageFull) : [];
    this.#isPageSent = true;
    this.#send({
      t: 'page',
      ...(this.#page.fromNs === '0' ? {} : { nextNs: this.#page.fromNs }),
      followFromMs: this.#startedAtMs - FOLLOW_OVERLAP_MS,
      gaps: [...this.#gaps.values(), ...limited.map(({ node }) => timeLimitGap(node, fromNs))],
    });
  }

  #sendLines(lines: readonly FoundLine[]): void {
    let batch: LogsLine[] = [];
    let chars = 0;
    for (const [index, { tsNs, log, stream, level, text, marks }] of lines.entries()) {
      batch.push([tsNs, log, stream === 'stdout' ? 1 : 2, level, text, 0, marks]);
      chars += text.length + 40;
      if (chars >= FRAME_CHARS_MAX || index === lines.length - 1) {
        this.#send({ t: 'found', b: batch });
        [batch, chars] = [[], 0];
      }
    }
  }

  #sendProgress(): void {
    const times = this.#nodes.flatMap(({ searchedFromNs }) => searchedFromNs ?? []);
    if (times.length === this.#nodes.length) {
      const fromNs = latestNs(times);
      const searchedFromMs = fromNs === '0' ? undefined : millisecondsOf(fromNs);
      const gaps = [...this.#gaps.values()];
      this.#send(
        defined<LogsServerFrame>({
          t: 'progress',
          gaps,
          searchedFromMs,
          histogram: this.#counts.toHistogram(),
        }),
      );
    }
  }

  /** Keeps one gap for each cause and place. */
  #addGap(gap: LogsGap): void {
    if (this.#gaps.size < GAPS_MAX) {
      this.#gaps.set(JSON.stringify([gap.code, gap.node, gap.task]), gap);
    }
  }
}

function queryOf({
  filter = {},
  sinceMs,
  untilMs,
  beforeNs,
  limit,
  withHistogram = false,
}: Search): NodeQuery {
  const ends = [beforeNs ?? [], untilMs === undefined ? [] : nextNs(nanosecondsOf(untilMs))].flat();
  return defined<NodeQuery>({
    kind: 'searchLogs',
    filter: isFiltering(filter) ? filter : {},
    sinceNs: sinceMs === undefined ? undefined : nanosecondsOf(sinceMs),
    beforeNs: ends.sort(compareNs)[0],
    limit,
    withHistogram,
  });
}

function isFiltering({ pattern = '', levels }: LogFilter): boolean {
  return pattern !== '' || levels !== undefined;
}

interface Failure {
  readonly code: string;
  readonly message: string;
}

function nodeGap(node: string, { code, message }: Failure, { filter }: Search): LogsGap {
  const codes: Readonly<Record<string, string>> = {
    unavailable: 'unreachable',
    not_found: 'unreachable',
    resource_exhausted: 'busy',
    deadline_exceeded: filter?.isRegex === true ? 'slowPattern' : 'failed',
  };
  const remedy = codes[code] === 'unreachable' ? '; search again when the node is back' : '';
  return {
    code: codes[code] ?? 'failed',
    node,
    message: `the logs on ${node} were not searched: ${message}${remedy}`,
  };
}

function taskGap(node: string, task: string, { code, message }: Failure): LogsGap {
  const isUnreadable = code === 'unimplemented';
  const reason = isUnreadable
    ? 'its log driver keeps no copy on the node; search the receiver of the logs'
    : message;
  return {
    code: isUnreadable ? 'unreadable' : 'failed',
    node,
    task,
    message: `the log of ${task} on ${node} was not searched: ${reason}`,
  };
}

function timeLimitGap(node: string, fromNs: string): LogsGap {
  const time = new Date(millisecondsOf(fromNs)).toISOString();
  return {
    code: 'timeLimit',
    node,
    message: `${node} reached the time limit; lines before ${time} were not searched`,
  };
}
