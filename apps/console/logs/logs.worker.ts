import type { LogsClientFrame, LogsSelect, LogsServerFrame } from '@skep/contract';
import { backoffMs } from '@skep/kernel/backoff';

import type { FromWorker, LogRange, ToWorker } from './messages.ts';
import { hasAddedSources } from './selection.ts';
import { StreamErrors } from './stream-errors.ts';
import { TaskIndexes } from './task-indexes.ts';
import { millisecondsOf } from './time.ts';
import { LogView } from './view.ts';

type Start = Extract<LogsClientFrame, { t: 'start' }>;

/**
 * This worker owns the log socket and the buffer, so that a flood of lines never blocks the page. The page receives
 * counters and the visible rows at most 30 times a second.
 */
const REPORT_MS = 33;
const ACK_BYTES = 64 * 1024;
const RETRY_MS = 1_000;
const RETRY_MAX_MS = 8_000;
/** A connection without an error after this time counts as healthy, even if no lines arrive. */
const HEALTHY_AFTER_MS = 5_000;
/** The histogram's smallest bucket is one second. */
const HISTOGRAM_MS = 1_000;
const FLAG_LATE = 1;

const view = new LogView();
const taskIndexes = new TaskIndexes();
const errors = new StreamErrors();
let open: Extract<ToWorker, { t: 'open' }> | undefined;
let socket: WebSocket | undefined;
let lastNs: string | undefined;
let window = { from: 0, to: 60 };
let isDirty = false;
let timer: ReturnType<typeof setTimeout> | undefined;
let histogramTimer: ReturnType<typeof setTimeout> | undefined;
/** No more lines can arrive: the range is complete, or the error is permanent. */
let isComplete = false;
let unacked = 0;
/** Consecutive failed connections. */
let failures = 0;
let healthyTimer: ReturnType<typeof setTimeout> | undefined;
let retryTimer: ReturnType<typeof setTimeout> | undefined;

function post(message: FromWorker): void {
  postMessage(message);
}

function report(): void {
  timer = undefined;
  isDirty = false;
  post({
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
  post({ t: 'histogram', histogram: view.histogram() });
}

function scheduleReport(): void {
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

function reportErrors(): void {
  post({ t: 'troubles', refused: errors.error, notes: errors.notes });
}

function markHealthy(): void {
  if (errors.markHealthy()) {
    failures = 0;
    reportErrors();
  }
}

function receive(frame: LogsServerFrame, bytes: number): void {
  switch (frame.t) {
    case 'l': {
      markHealthy();
      const nowMs = Date.now();
      let hasRecovered = false;
      for (const [tsNs, remoteIndex, stream, level, text, flags] of frame.b) {
        const task = taskIndexes.of(remoteIndex);
        hasRecovered = errors.recordLine(task, nowMs) || hasRecovered;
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
      if (hasRecovered) {
        reportErrors();
      }
      acknowledge(bytes);
      scheduleReport();
      break;
    }
    case 'tasks':
      post({ t: 'tasks', tasks: taskIndexes.add(frame.add) });
      break;
    case 'src':
      errors.recordStatus(
        {
          task: taskIndexes.of(frame.taskIndex),
          state: frame.state,
          dropped: frame.dropped ?? 0,
          message: frame.message,
          notice: frame.notice,
        },
        Date.now(),
      );
      reportErrors();
      break;
    case 'pos':
      lastNs = frame.tsNs;
      break;
    case 'end':
      isComplete = frame.isFinal === true || (open !== undefined && canEnd(open));
      post({ t: 'socket', state: 'ended' });
      break;
    case 'error':
      errors.recordError({ code: frame.code, message: frame.message });
      reportErrors();
      break;
  }
}

/**
 * Returns whether the stream can be complete. A closed range or a fixed set of tasks can, but services, stacks and
 * nodes can gain tasks.
 */
function canEnd({ select, range }: Extract<ToWorker, { t: 'open' }>): boolean {
  return range.untilMs !== undefined || (select.services ?? select.stacks ?? select.nodes) === undefined;
}

/** Returns the start position: after the last received line, or else the start of the requested range. */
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

/**
 * Changes the selection and keeps the buffer. The next connection omits removed objects, because one missing object
 * fails the entire request.
 */
function reselect(select: LogsSelect): void {
  if (open === undefined) {
    return;
  }
  const hasGrown = open.range.untilMs === undefined && hasAddedSources(select, open.select);
  open = { ...open, select };
  // A socket that is still connecting sends the current selection when it opens.
  if ((hasGrown || errors.isPermanent) && socket?.readyState !== WebSocket.CONNECTING) {
    socket?.close();
    connect();
  }
}

function connect(): void {
  if (open === undefined) {
    return;
  }
  clearTimeout(retryTimer);
  clearTimeout(healthyTimer);
  isComplete = false;
  errors.connected();
  const current = new WebSocket(open.url);
  socket = current;
  post({ t: 'socket', state: 'connecting' });
  current.onopen = () => {
    if (socket !== current || open === undefined) {
      return;
    }
    const { select, range } = open;
    taskIndexes.connected();
    healthyTimer = setTimeout(markHealthy, HEALTHY_AFTER_MS);
    post({ t: 'socket', state: 'open' });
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
    clearTimeout(healthyTimer);
    isComplete ||= errors.isPermanent;
    post({ t: 'socket', state: isComplete ? 'ended' : 'lost' });
    if (!isComplete) {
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
      post({ t: 'filtered', id: message.id, error: view.setFilter(message.filter) });
      scheduleReport();
      break;
    case 'window':
      window = { from: message.from, to: message.to };
      if (!isDirty) {
        report();
      }
      break;
    case 'export':
      post({ t: 'text', text: view.toText((task) => message.names[task] ?? '') });
      break;
    case 'close':
      open = undefined;
      socket?.close();
      for (const each of [timer, histogramTimer, healthyTimer, retryTimer]) {
        clearTimeout(each);
      }
      break;
  }
});
