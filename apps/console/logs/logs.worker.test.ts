import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import type { LogsClientFrame, LogsServerFrame } from '@skep/contract';

import type { FromWorker, ToWorker } from './messages.ts';

let sockets: FakeSocket[];
let posted: FromWorker[];

class FakeSocket {
  static readonly CONNECTING = 0;
  static readonly OPEN = 1;
  readyState = FakeSocket.CONNECTING;
  readonly sent: LogsClientFrame[] = [];
  onopen?: () => void;
  onmessage?: (event: { data: string }) => void;

  constructor() {
    sockets.push(this);
  }

  send(text: string): void {
    this.sent.push(JSON.parse(text) as LogsClientFrame);
  }

  close(): void {
    this.readyState = 3;
  }
}

const TASKS: LogsServerFrame = {
  t: 'tasks',
  add: [
    [0, 'a', 'web', 1, 'node-1', 1],
    [1, 'b', 'web', 2, 'node-2', 1],
  ],
};
const LINE: LogsServerFrame = { t: 'l', b: [['1700000000000000000', 0, 1, 'I', 'ready', 0]] };
const FAILURE: LogsServerFrame = { t: 'src', taskIndex: 1, state: 'unreachable', message: 'timeout' };

/** Opens the newest connection and delivers frames on it. */
function serve(...frames: readonly LogsServerFrame[]): void {
  const socket = sockets.at(-1);
  if (socket !== undefined) {
    socket.readyState = FakeSocket.OPEN;
    socket.onopen?.();
    frames.forEach((frame) => socket.onmessage?.({ data: JSON.stringify(frame) }));
  }
}

beforeEach(async () => {
  [sockets, posted] = [[], []];
  const page = new EventTarget();
  vi.stubGlobal('WebSocket', FakeSocket);
  vi.stubGlobal('postMessage', (message: FromWorker) => posted.push(message));
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page));
  vi.resetModules();
  await import('./logs.worker.ts');
  vi.useFakeTimers();
  const data: ToWorker = { t: 'open', url: '', select: { services: ['web'] }, range: { tail: 200 } };
  page.dispatchEvent(new MessageEvent('message', { data }));
});

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test('requests a failed source again with backoff, until it recovers', () => {
  for (const delayMs of [10_000, 20_000, 40_000, 60_000, 60_000]) {
    const count = sockets.length;
    serve(TASKS, LINE, FAILURE);
    vi.advanceTimersByTime(delayMs - 1);
    expect(sockets).toHaveLength(count);
    vi.advanceTimersByTime(1);
    expect(sockets).toHaveLength(count + 1);
  }
  serve(TASKS, LINE);
  vi.advanceTimersByTime(600_000);
  expect(sockets.map(({ readyState }) => readyState)).toEqual([3, 3, 3, 3, 3, FakeSocket.OPEN]);
  // Resuming at the newest line would skip the lines of the failed source.
  expect(sockets.at(-1)?.sent).toEqual([
    { t: 'start', select: { services: ['web'] }, follow: true, tail: 1_000 },
  ]);
  expect(posted.findLast(({ t }) => t === 'troubles')).toMatchObject({ notes: [] });
  expect(posted.findLast(({ t }) => t === 'view')).toMatchObject({ total: 1 });
});

test('does not reconnect if the failed source sends a line before the retry', () => {
  serve(TASKS, { ...FAILURE, taskIndex: 0 });
  vi.advanceTimersByTime(2_000);
  sockets[0]?.onmessage?.({ data: JSON.stringify(LINE) });
  vi.advanceTimersByTime(600_000);
  expect(sockets).toHaveLength(1);
});
