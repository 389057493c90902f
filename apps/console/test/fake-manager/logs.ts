import type { StreamItem, StreamRequest } from '@skep/controlplane';
import { Prng, SwarmError } from '@skep/kernel';
import type { Task } from '@skep/model';
import {
  LevelCounts,
  LogMatcher,
  LogPage,
  compareNs,
  logLevelAfter,
  millisecondsOf,
  type LogFilter,
} from '@skep/model/log-search';

import { FakeStream } from '../../../manager/test/fake-stream.ts';
import type { World } from './world.ts';

type LogsRequest = Extract<StreamRequest, { kind: 'logs' }>;
type HostOpen<Kind> = Extract<Extract<StreamRequest, { kind: 'host' }>['open'], { kind: Kind }>;
type Line = Extract<StreamItem, { type: 'lines' }>['lines'][number];

const MESSAGES: readonly string[] = [
  'GET /health 200 1ms',
  'GET /api/v1/basket 200 14ms',
  '{"level":"info","msg":"order accepted","order":"A-20418","total":84.5,"ms":32}',
  'level=debug cache hit key=basket:4711 ttl=58s',
  'WARN slow query: 812 ms select * from orders where customer = $1',
  'POST /api/v1/checkout 201 96ms',
  '[error] dial tcp 10.0.3.7:5432: connect: connection refused',
  '\u001b[32mready\u001b[0m listening on \u001b[1m:8080\u001b[0m',
  '    at Connection.connect (/app/node_modules/pg/lib/client.js:132:11)',
];

/** The final output of a task that has exited. */
const EXIT_LINES: readonly string[] = [
  'reading /etc/app.conf',
  '[error] /etc/app.conf:3: unknown key "prot"',
];

const CONTAINER_LINES: readonly string[] = ['starting', 'WARN no configuration, using defaults', 'ready'];

const HISTORY_LINES = 100;
const LINE_MS = 410;
/** Service labels that set another number of past lines per task, and another time between them. */
const HISTORY_LABEL = 'fake.log-lines';
const SPACING_LABEL = 'fake.log-spacing-ms';
const TICK_MS = 100;

/** The logs of all tasks and containers. Each gets a past when it is first read, and grows while it is followed. */
export class FakeLogs {
  areNodesUnreachable = false;
  readonly #world: World;
  readonly #linesPerSecond: () => number;
  readonly #prng = new Prng(7);
  /** By task ID or container name, oldest first. */
  readonly #logs = new Map<string, Line[]>();

  constructor(world: World, linesPerSecond: () => number) {
    this.#world = world;
    this.#linesPerSecond = linesPerSecond;
  }

  /** Adds a line to the past of a task. */
  write(taskId: string, atMs: number, text: string): void {
    const lines = this.#linesOf({ taskId });
    lines.push(lineOf(atMs, text));
    lines.sort((a, b) => compareNs(a.tsNs, b.tsNs));
  }

  /** Streams past lines, and then new lines if `follow` is set. */
  open(request: LogsRequest | HostOpen<'containerLogs'>): FakeStream {
    const stream = new FakeStream();
    const { tail, sinceMs = 0, untilMs = Infinity, filter } = request;
    const emit = (taskId: string, lines: readonly Line[]) =>
      stream.emit({
        type: 'lines',
        taskId,
        nodeId: '',
        lines: filter === undefined ? lines : matchesOf(lines, filter),
      });
    const tasksNow = (): readonly Task[] =>
      'serviceId' in request
        ? this.#world.view
            .tasksByService(request.serviceId)
            .filter(({ status }) => status.state === 'running')
        : this.#world.view.list('task').filter(({ id }) => 'taskId' in request && id === request.taskId);
    const taskLogs = 'retained' in request ? request.retained : tasksNow().map(({ id }) => ({ taskId: id }));
    for (const log of 'container' in request ? [request] : taskLogs) {
      const lines = this.#linesOf(log).filter(
        ({ tsNs }) => millisecondsOf(tsNs) >= sinceMs && millisecondsOf(tsNs) <= untilMs,
      );
      emit(
        'taskId' in log ? log.taskId : '',
        tail < 0 ? lines : lines.slice(Math.max(0, lines.length - tail)),
      );
    }
    // A followed service stays open without tasks, because new ones can start.
    if (!request.follow || 'retained' in request || ('taskId' in request && taskLogs.length === 0)) {
      stream.end();
      return stream;
    }
    const timer = setInterval(() => {
      const count = (this.#linesPerSecond() * TICK_MS) / 1000;
      const lineCount = Math.floor(count) + (this.#prng.chance(count % 1) ? 1 : 0);
      const tasks = stream.isClosed ? [] : tasksNow();
      for (let index = 0; index < lineCount && tasks.length > 0; index += 1) {
        const taskId = this.#prng.pick(tasks).id;
        const line = lineOf(Date.now(), this.#prng.pick(MESSAGES));
        this.#linesOf({ taskId }).push(line);
        emit(taskId, [line]);
      }
      if (stream.isClosed) {
        clearInterval(timer);
      }
    }, TICK_MS).unref();
    return stream;
  }

  /** Responds like a node that finishes its search in one step. */
  search(
    nodeId: string,
    { logs, filter, sinceNs = '0', beforeNs, limit, withHistogram }: HostOpen<'searchLogs'>,
  ): FakeStream {
    if (this.areNodesUnreachable || this.#world.view.get('node', nodeId)?.status.state !== 'ready') {
      throw new SwarmError('unavailable', 'the node is not connected');
    }
    const found = logs.flatMap((source, log) =>
      matchesOf(this.#linesOf(source), filter)
        .filter(
          ({ tsNs }) =>
            compareNs(tsNs, sinceNs) >= 0 && (beforeNs === undefined || compareNs(tsNs, beforeNs) < 0),
        )
        .map(({ match, ...line }) => ({ ...line, ...match, log }))
        .reverse(),
    );
    const counts = new LevelCounts();
    found.forEach(({ tsNs, level }) => counts.add(millisecondsOf(tsNs), level));
    const page = new LogPage<(typeof found)[number]>(limit);
    page.add(found);
    const progress = {
      startedAtMs: Date.now(),
      lines: page.take('0'),
      fromNs: page.fromNs,
      isPageFull: page.isFull,
      searchedFromNs: '0',
      histogram: withHistogram ? counts.toHistogram() : undefined,
      failures: [],
    };
    const stream = new FakeStream();
    stream.emit({ type: 'output', channel: 'stdout', data: Buffer.from(`${JSON.stringify(progress)}\n`) });
    stream.end();
    return stream;
  }

  #linesOf(log: { readonly taskId: string } | { readonly container: string }): Line[] {
    const key = 'taskId' in log ? log.taskId : log.container;
    const lines =
      this.#logs.get(key) ??
      ('taskId' in log ? this.#pastOf(key) : linesBefore(Date.now(), 1_000, CONTAINER_LINES));
    this.#logs.set(key, lines);
    return lines;
  }

  #pastOf(taskId: string): Line[] {
    const task = this.#world.view.get('task', taskId);
    if (task?.status.state !== 'running') {
      return linesBefore(task?.status.atMs ?? Date.now(), 0, EXIT_LINES);
    }
    const labels = this.#world.view.get('service', task.serviceId)?.spec.labels;
    const length = Number(labels?.[HISTORY_LABEL] ?? HISTORY_LINES);
    const texts = Array.from({ length }, () => this.#prng.pick(MESSAGES));
    return linesBefore(Date.now(), Number(labels?.[SPACING_LABEL] ?? LINE_MS), texts);
  }
}

function matchesOf(
  lines: readonly Line[],
  filter: LogFilter,
): (Line & { match: NonNullable<Line['match']> })[] {
  const matcher = new LogMatcher(filter);
  let level: ReturnType<typeof logLevelAfter> = null;
  return lines.flatMap((line) => {
    level = logLevelAfter(level, line.text);
    const isMatch = matcher.matchesLevel(level) && matcher.matchesText(line.text);
    return isMatch ? [{ ...line, match: { level, marks: matcher.marksIn(line.text) } }] : [];
  });
}

function linesBefore(endMs: number, spacingMs: number, texts: readonly string[]): Line[] {
  return texts.map((text, index) => lineOf(endMs - (texts.length - index) * spacingMs, text));
}

function lineOf(atMs: number, text: string): Line {
  return { tsNs: `${String(atMs)}000000`, stream: text.startsWith('[error]') ? 'stderr' : 'stdout', text };
}
