import { dropLogSockets, openLogSocket } from './log-socket.ts';
import type { FromWorker, ToWorker } from './messages.ts';
import { LogSession } from './session.ts';
import { TaskIndexes } from './task-indexes.ts';
import { isoTime } from './time.ts';

/**
 * This worker owns the log sockets and the buffer, so that a flood of lines never blocks the page. The page receives
 * the state and the visible rows at most 30 times a second.
 */
const REPORT_MS = 33;
/** The histogram's smallest bucket is one second. */
const HISTOGRAM_MS = 1_000;

const tasks = new TaskIndexes();
let reportedTasks = 0;
let open: Extract<ToWorker, { t: 'open' }> | undefined;
let session: LogSession | undefined;
/** The session before a reload. Its lines stay until the new ones are complete. */
let replaced: LogSession | undefined;
let window = { from: 0, to: 60 };
let timer: ReturnType<typeof setTimeout> | undefined;
let histogramTimer: ReturnType<typeof setTimeout> | undefined;
let isHistogramDue = false;

function post(message: FromWorker): void {
  postMessage(message);
}

function report(): void {
  clearTimeout(timer);
  timer = undefined;
  replaced = session?.status.search === 'searching' ? replaced : undefined;
  const shown = replaced ?? session;
  if (session === undefined || shown === undefined) {
    return;
  }
  const { search, socket } = session.status;
  const state = {
    ...shown.state,
    search,
    socket,
    from: window.from,
    lines: shown.loaded.ring.slice(window.from, window.to),
    // These keep their identity on the page while they are unchanged.
    ...(isHistogramDue ? { histogram: shown.histogram } : {}),
    ...(tasks.size > reportedTasks ? { tasks: tasks.list() } : {}),
  };
  [isHistogramDue, reportedTasks] = [false, tasks.size];
  post({ t: 'state', state });
}

function scheduleReport(isLive: boolean): void {
  timer ??= setTimeout(report, REPORT_MS);
  isHistogramDue ||= !isLive;
  if (isLive) {
    histogramTimer ??= setTimeout(() => {
      histogramTimer = undefined;
      scheduleReport(false);
    }, HISTOGRAM_MS);
  }
}

function start({ url, select, query }: Extract<ToWorker, { t: 'open' }>): void {
  session?.close();
  session = new LogSession(
    { connect: (handler) => openLogSocket(url, handler), tasks, onChange: scheduleReport },
    select,
    query,
  );
  scheduleReport(false);
}

function exportText(names: readonly string[]): string {
  const lines = (replaced ?? session)?.loaded.ring.slice(0, Infinity) ?? [];
  return lines.map(({ tsNs, task, text }) => `${isoTime(tsNs)} ${names[task] ?? ''} ${text}`).join('\n');
}

addEventListener('message', ({ data: message }: MessageEvent<ToWorker>) => {
  switch (message.t) {
    case 'open':
      [open, replaced] = [message, undefined];
      start(message);
      break;
    case 'reload':
      if (open !== undefined) {
        replaced ??= session;
        start(open);
      }
      break;
    case 'reconnect':
      dropLogSockets();
      break;
    case 'select':
      open &&= { ...open, select: message.select };
      session?.reselect(message.select);
      break;
    case 'older':
      session?.loadOlder();
      break;
    case 'window':
      window = { from: message.from, to: message.to };
      if (timer === undefined) {
        report();
      }
      break;
    case 'export':
      post({ t: 'text', text: exportText(message.names) });
      break;
  }
});
