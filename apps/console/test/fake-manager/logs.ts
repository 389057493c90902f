import type { StreamItem, StreamRequest } from '@skep/controlplane';
import { Prng } from '@skep/kernel';
import type { Task } from '@skep/model';

import { FakeStream } from '../../../manager/test/fake-stream.ts';
import type { World } from './world.ts';

type RetainedRequest = Extract<StreamRequest, { retained: unknown }>;
type LogsRequest = Exclude<Extract<StreamRequest, { kind: 'logs' }>, RetainedRequest>;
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

const HISTORY_MAX = 100;
/** The service label that sets another number of past lines per task. */
const HISTORY_LABEL = 'fake.log-lines';
const LINE_MS = 410;
const TICK_MS = 100;

/** A fake log stream: past lines, then new lines if `follow` is set. */
export class LogStream extends FakeStream {
  readonly #prng = new Prng(7);
  #timer: NodeJS.Timeout | undefined;

  constructor(world: World, request: LogsRequest, linesPerSecond: () => number) {
    super();
    const tasksNow = (): readonly Task[] =>
      'taskId' in request
        ? world.view.list('task').filter(({ id }) => id === request.taskId)
        : world.view.tasksByService(request.serviceId).filter(({ status }) => status.state === 'running');
    const first = tasksNow();
    const labels = world.view.get('service', first[0]?.serviceId ?? '')?.spec.labels;
    const history = Number(labels?.[HISTORY_LABEL] ?? HISTORY_MAX);
    const tail = request.tail < 0 ? history : Math.min(request.tail, history);
    const { sinceMs = 0, untilMs = Date.now() } = request;
    const isInRange = ({ tsNs }: Line) => Number(tsNs.slice(0, -6)) >= sinceMs;
    // Spread the lines over a long range. A short range gets fewer lines.
    const spacingMs = Math.max(LINE_MS, sinceMs === 0 ? 0 : (untilMs - sinceMs) / HISTORY_MAX);
    for (const task of first) {
      const lines =
        task.status.state === 'running'
          ? Array.from({ length: tail }, (_, at) => this.#line(Math.round(untilMs - (tail - at) * spacingMs)))
          : EXIT_LINES.map((text) => lineOf(task.status.atMs, text)).slice(-tail);
      this.#emitLines(task, lines.filter(isInRange));
    }
    // A followed service stays open without tasks, because new ones can start.
    if (!request.follow || ('taskId' in request && first.length === 0)) {
      this.end();
      return;
    }
    this.#timer = setInterval(() => {
      const count = (linesPerSecond() * TICK_MS) / 1000;
      const lineCount = Math.floor(count) + (this.#prng.chance(count % 1) ? 1 : 0);
      const tasks = tasksNow();
      for (let lines = 0; lines < lineCount && tasks.length > 0; lines += 1) {
        this.#emitLines(this.#prng.pick(tasks), [this.#line(Date.now())]);
      }
    }, TICK_MS);
  }

  override close(): void {
    clearInterval(this.#timer);
    super.close();
  }

  #line(atMs: number): Line {
    return lineOf(atMs, this.#prng.pick(MESSAGES));
  }

  #emitLines({ id, nodeId = '' }: Task, lines: readonly Line[]): void {
    this.emit({ type: 'lines', taskId: id, nodeId, lines });
  }
}

/** Returns the final output of tasks that no longer exist. */
export function retainedLogStream({ retained }: RetainedRequest): FakeStream {
  const stream = new FakeStream();
  for (const task of retained) {
    stream.emit({ type: 'lines', ...task, lines: EXIT_LINES.map((text) => lineOf(Date.now(), text)) });
  }
  stream.end();
  return stream;
}

function lineOf(atMs: number, text: string): Line {
  return { tsNs: `${String(atMs)}000000`, stream: text.startsWith('[error]') ? 'stderr' : 'stdout', text };
}
