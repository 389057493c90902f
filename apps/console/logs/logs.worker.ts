import type { LogsClientFrame, LogsLine, LogsSelect, LogsServerFrame } from '@skep/contract';
import { backoffMs } from '@skep/kernel/backoff';

import type { FromWorker, ToWorker } from './messages.ts';
import { startOf } from './range.ts';
import { hasAddedSources } from './selection.ts';
import { StreamErrors } from './stream-errors.ts';
import { Tails } from './tails.ts';
import { TaskIndexes } from './task-indexes.ts';
import { LogView } from './view.ts';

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
/** No frame reports that a silent source has recovered, so failed sources are requested again. */
const RECHECK = { baseMs: 10_000, maxMs: 60_000 };
const FLAG_LATE = 1;

const view = new LogView();
const taskIndexes = new TaskIndexes();
const errors = new StreamErrors();
const tails = new Tails();
let hiddenTasks: readonly number[] = [];
let open: Extract<ToWorker, { t: 'open' }> | undefined;
let socket: WebSocket | undefined;
/** The last connection ended before it had delivered the tails. */
let isInterrupted = false;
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
let recheckTimer: ReturnType<typeof setTimeout> | undefined;
let rechecks = 0;

function post(message: FromWorker): void {
  postMessage(message);
}

function report(): void {
  timer = undefined;
  isDirty = false;
  view.setStart(tails.commonStartMs(hiddenTasks));
  post({
    t: 'view',
    total: view.total,
    shown: view.shownCount,
    counts: view.counts,
    cutoff: view.cutoff,
    boundary: view.countBefore(open?.range.boundaryMs ?? 0),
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
  scheduleRecheck();
}

function scheduleRecheck(): void {
  if (errors.hasGaps) {
    recheckTimer ??= setTimeout(recheck, backoffMs(rechecks, RECHECK));
  }
}

/** Only this resets the backoff, because a new connection looks healthy until a source fails again. */
function recheck(): void {
  recheckTimer = undefined;
  rechecks = errors.hasGaps ? rechecks + 1 : 0;
  if (errors.hasGaps) {
    reconnect();
    scheduleRecheck();
  }
}

function reconnect(): void {
  // A socket that is still connecting sends the current selection when it opens.
  if (socket?.readyState !== WebSocket.CONNECTING) {
    isInterrupted ||= socket?.readyState === WebSocket.OPEN && tails.isLoading(Date.now());
    socket?.close();
    connect();
  }
}

function markHealthy(): void {
  if (errors.markHealthy()) {
    failures = 0;
    reportErrors();
  }
}

function addLines(lines: readonly LogsLine[]): void {
  const nowMs = Date.now();
  for (const [tsNs, remoteIndex, stream, level, text, flags] of lines) {
    const task = taskIndexes.of(remoteIndex);
    if (errors.recordLine(task, nowMs)) {
      reportErrors();
    }
    if (tails.accept(task, tsNs, nowMs)) {
      view.push({ tsNs, task, isErr: stream === 2, level, text, isLate: (flags & FLAG_LATE) !== 0 });
    }
  }
}

function receive(frame: LogsServerFrame, bytes: number): void {
  switch (frame.t) {
    case 'l':
      markHealthy();
      addLines(frame.b);
      acknowledge(bytes);
      scheduleReport();
      break;
    case 'tasks':
      post({ t: 'tasks', tasks: taskIndexes.add(frame.add) });
      break;
    case 'src':
      if (frame.state === 'unreachable') {
        tails.markUnreachable(taskIndexes.of(frame.taskIndex));
      }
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
      break;
    case 'end':
      isComplete = frame.isFinal === true || (open !== undefined && canEnd(open));
      // A complete stream without lines must also clear the warnings of earlier connections.
      if (isComplete) {
        markHealthy();
      }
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
  if (hasGrown || errors.isPermanent) {
    reconnect();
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
  let hasStarted = false;
  post({ t: 'socket', state: 'connecting' });
  current.onopen = () => {
    if (socket !== current || open === undefined) {
      return;
    }
    const { select, range } = open;
    taskIndexes.connected();
    healthyTimer = setTimeout(markHealthy, HEALTHY_AFTER_MS);
    post({ t: 'socket', state: 'open' });
    const start = startOf(
      range,
      { newestMs: tails.newestMs, hasGaps: isInterrupted || errors.hasGaps },
      Date.now(),
    );
    isInterrupted = false;
    hasStarted = true;
    tails.connected(start.tail, Date.now());
    send({ t: 'start', select, follow: range.untilMs === undefined, ...start });
  };
  current.onmessage = (event: MessageEvent<unknown>) => {
    if (socket === current && typeof event.data === 'string') {
      receive(JSON.parse(event.data) as LogsServerFrame, event.data.length);
    }
  };
  current.onclose = () => {
    if (socket !== current || open === undefined) {
      return;
    }
    clearTimeout(healthyTimer);
    isComplete ||= errors.isPermanent;
    isInterrupted ||= hasStarted && tails.isLoading(Date.now());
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
      hiddenTasks = message.filter.hiddenTasks;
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
      for (const each of [timer, histogramTimer, healthyTimer, retryTimer, recheckTimer]) {
        clearTimeout(each);
      }
      break;
  }
});
