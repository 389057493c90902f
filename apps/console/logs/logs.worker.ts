import type { LogsClientFrame, LogsSelect, LogsServerFrame } from '@skep/contract';
import { backoffMs } from '@skep/kernel/backoff';

import type { FromWorker, LogRange, ToWorker } from './messages.ts';
import { hasMore } from './selection.ts';
import { TaskNumbers } from './task-numbers.ts';
import { millisecondsOf } from './time.ts';
import { Troubles } from './troubles.ts';
import { LogView } from './view.ts';

type Start = Extract<LogsClientFrame, { t: 'start' }>;

/**
 * Owns the log socket and the lines, so that a flood never touches the page: the page gets counters and the rows in
 * view, at most 30 times a second.
 */
const REPORT_MS = 33;
const ACK_BYTES = 64 * 1024;
const RETRY_MS = 1_000;
const RETRY_MAX_MS = 8_000;
/** A connection that was not refused by then works, though its programs may be silent. */
const SERVED_MS = 5_000;
/** The histogram moves by whole seconds at most. */
const HISTOGRAM_MS = 1_000;
const FLAG_LATE = 1;

const view = new LogView();
const numbers = new TaskNumbers();
const troubles = new Troubles();
let open: Extract<ToWorker, { t: 'open' }> | undefined;
let socket: WebSocket | undefined;
let lastNs: string | undefined;
let window = { from: 0, to: 60 };
let isDirty = false;
let timer: ReturnType<typeof setTimeout> | undefined;
let histogramTimer: ReturnType<typeof setTimeout> | undefined;
/** Whether nothing more can come: all that was asked for is here, or the manager would refuse it again. */
let isWhole = false;
let unacked = 0;
/** Connections in a row that brought nothing. */
let failures = 0;
let servedTimer: ReturnType<typeof setTimeout> | undefined;
let retryTimer: ReturnType<typeof setTimeout> | undefined;

function tell(message: FromWorker): void {
  postMessage(message);
}

function report(): void {
  timer = undefined;
  isDirty = false;
  tell({
    t: 'view',
    total: view.total,
    shown: view.shownCount,
    counts: view.counts,
    from: window.from,
    lines: view.slice(window.from, window.to),
  });
}

function reportHistogram(): void {
  histogramTimer = undefined;
  tell({ t: 'histogram', histogram: view.histogram() });
}

function changed(): void {
  isDirty = true;
  timer ??= setTimeout(report, REPORT_MS);
  histogramTimer ??= setTimeout(reportHistogram, HISTOGRAM_MS);
}

function send(frame: LogsClientFrame): void {
  if (socket?.readyState === WebSocket.OPEN) {
    socket.send(JSON.stringify(frame));
  }
}

function acknowledge(bytes: number): void {
  unacked += bytes;
  if (unacked >= ACK_BYTES) {
    send({ t: 'ack', bytes: unacked });
    unacked = 0;
  }
}

function tellTroubles(): void {
  tell({ t: 'troubles', refused: troubles.refused, notes: troubles.notes });
}

function serve(): void {
  if (troubles.serve()) {
    failures = 0;
    tellTroubles();
  }
}

function receive(frame: LogsServerFrame, bytes: number): void {
  switch (frame.t) {
    case 'l': {
      serve();
      const nowMs = Date.now();
      let isNews = false;
      for (const [tsNs, told, stream, level, text, flags] of frame.b) {
        const task = numbers.of(told);
        isNews = troubles.hear(task, nowMs) || isNews;
        view.push({
          tsNs,
          task,
          isErr: stream === 2,
          level,
          text,
          isLate: (flags & FLAG_LATE) !== 0,
        });
        lastNs = tsNs;
      }
      if (isNews) {
        tellTroubles();
      }
      acknowledge(bytes);
      changed();
      break;
    }
    case 'tasks':
      tell({ t: 'tasks', tasks: numbers.add(frame.add) });
      break;
    case 'src':
      troubles.note(
        {
          task: numbers.of(frame.taskIndex),
          state: frame.state,
          dropped: frame.dropped ?? 0,
          message: frame.message,
        },
        Date.now(),
      );
      tellTroubles();
      break;
    case 'pos':
      lastNs = frame.tsNs;
      break;
    case 'end':
      isWhole = open !== undefined && canEnd(open);
      tell({ t: 'socket', state: 'ended' });
      break;
    case 'error':
      troubles.refuse({ code: frame.code, message: frame.message });
      tellTroubles();
      break;
  }
}

/** Services and nodes may have new tasks later, so that they are asked again; the past and single tasks bring nothing new. */
function canEnd({ select, range }: Extract<ToWorker, { t: 'open' }>): boolean {
  return range.untilMs !== undefined || (select.services ?? select.stacks ?? select.nodes) === undefined;
}

/** Where to begin: after the last line that is here, or where the reader wants. */
function startOf({ tail, lastMs, sinceMs, untilMs }: LogRange): Omit<Start, 't' | 'select' | 'follow'> {
  const since =
    lastNs === undefined
      ? (sinceMs ?? (lastMs === undefined ? undefined : Date.now() - lastMs))
      : millisecondsOf(lastNs) + 1;
  return {
    ...(lastNs === undefined ? { tail } : {}),
    ...(since === undefined ? {} : { sinceMs: since }),
    ...(untilMs === undefined ? {} : { untilMs }),
  };
}

/** Lines that are here stay. What has gone is left out of the next connection: a manager would refuse all for it. */
function reselect(select: LogsSelect): void {
  if (open === undefined) {
    return;
  }
  const isMore = open.range.untilMs === undefined && hasMore(select, open.select);
  open = { ...open, select };
  // One that is on its way asks for what is wanted when it is there.
  if ((isMore || troubles.isLasting) && socket?.readyState !== WebSocket.CONNECTING) {
    socket?.close();
    connect();
  }
}

function connect(): void {
  if (open === undefined) {
    return;
  }
  clearTimeout(retryTimer);
  clearTimeout(servedTimer);
  isWhole = false;
  troubles.connected();
  const current = new WebSocket(open.url);
  socket = current;
  tell({ t: 'socket', state: 'connecting' });
  current.onopen = () => {
    if (socket !== current || open === undefined) {
      return;
    }
    const { select, range } = open;
    numbers.connected();
    servedTimer = setTimeout(serve, SERVED_MS);
    tell({ t: 'socket', state: 'open' });
    send({ t: 'start', select, follow: range.untilMs === undefined, ...startOf(range) });
  };
  current.onmessage = (event: MessageEvent<unknown>) => {
    if (typeof event.data === 'string') {
      receive(JSON.parse(event.data) as LogsServerFrame, event.data.length);
    }
  };
  current.onclose = () => {
    if (socket !== current || open === undefined) {
      return;
    }
    clearTimeout(servedTimer);
    isWhole ||= troubles.isLasting;
    tell({ t: 'socket', state: isWhole ? 'ended' : 'lost' });
    if (!isWhole) {
      retryTimer = setTimeout(connect, backoffMs(failures, { baseMs: RETRY_MS, maxMs: RETRY_MAX_MS }));
      failures += 1;
    }
  };
}

addEventListener('message', (event: MessageEvent<ToWorker>) => {
  const message = event.data;
  switch (message.t) {
    case 'open':
      open = message;
      connect();
      break;
    case 'select':
      reselect(message.select);
      break;
    case 'filter':
      tell({ t: 'filtered', id: message.id, error: view.setFilter(message.filter) });
      changed();
      break;
    case 'window':
      window = { from: message.from, to: message.to };
      if (!isDirty) {
        report();
      }
      break;
    case 'export':
      tell({ t: 'text', text: view.toText((task) => message.names[task] ?? '') });
      break;
    case 'close':
      open = undefined;
      socket?.close();
      for (const each of [timer, histogramTimer, servedTimer, retryTimer]) {
        clearTimeout(each);
      }
      break;
  }
});
