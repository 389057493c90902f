import { expect, test } from 'vitest';

import type { LogsClientFrame, LogsLine, LogsServerFrame } from '@skep/contract';

import { lineKey } from './line-key.ts';
import type { SocketHandler } from './log-socket.ts';
import { LogRing } from './ring.ts';
import { LogSession } from './session.ts';
import { DEFAULT_LOG_SETTINGS, toLogQuery, type LogSettings } from './settings.ts';
import { TaskIndexes } from './task-indexes.ts';

const ns = (second: number) => `${String(second)}000000000`;
const line = (second: number, task = 0): LogsLine => [ns(second), task, 1, null, String(second), 0];
const tasks = (...ids: string[]): LogsServerFrame => ({
  t: 'tasks',
  add: ids.map((id, index) => [index, id, id, 1, 'n', 1]),
});
const page = (next?: number): Extract<LogsServerFrame, { t: 'page' }> => ({
  t: 'page',
  followFromMs: 1_000,
  gaps: [],
  ...(next === undefined ? {} : { nextNs: ns(next) }),
});

function start(settings: Partial<LogSettings> = {}) {
  const handlers: SocketHandler[] = [];
  const connect = (handler: SocketHandler) => {
    handlers.push(handler);
    return () => undefined;
  };
  const query = toLogQuery({ ...DEFAULT_LOG_SETTINGS, ...settings }, false);
  const session = new LogSession(
    { connect, tasks: new TaskIndexes(), onChange: () => undefined },
    { services: ['web'] },
    query,
  );
  /** Connects the latest socket, and responds. */
  const respond = (...frames: LogsServerFrame[]): LogsClientFrame | undefined => {
    const handler = handlers.at(-1);
    const request = handler?.request();
    frames.forEach((frame) => handler?.onFrame(frame));
    return request;
  };
  const texts = () =>
    session.loaded.ring.slice(0, Infinity).map(({ text, task }) => `${text}:${String(task)}`);
  return { session, handlers, respond, texts };
}

test('follows a search without repeating a line, also after a reconnect with other task indexes', () => {
  const { respond, texts } = start();
  respond(tasks('a', 'b'), { t: 'found', b: [line(21), line(20)] }, page(20));
  respond(tasks('b', 'a'), { t: 'l', b: [line(19), line(21, 1), line(22), line(22)] });
  expect(respond(tasks('a', 'b'), { t: 'l', b: [line(22, 1), line(23)] })).toMatchObject({
    t: 'start',
    sinceMs: 17_000,
  });
  expect(texts()).toEqual(['20:0', '21:0', '22:1', '22:1', '23:0']);
});

test('continues after a time limit, and a lost connection leaves no hole or duplicate', () => {
  const { session, handlers, respond, texts } = start({ pattern: 'x' });
  respond(
    tasks('a'),
    { t: 'found', b: [line(30)] },
    { ...page(20), gaps: [{ code: 'timeLimit', node: 'n', message: '' }] },
  );
  expect(session.state).toMatchObject({ cutoff: { atMs: 20_000 }, gaps: [{ code: 'timeLimit' }] });
  session.loadOlder();
  respond(tasks('a'), { t: 'found', b: [line(12)] });
  expect(handlers.at(-1)?.onClose(false)).toBe(true);
  expect(respond(tasks('a'), { t: 'found', b: [line(12), line(11)] }, page())).toMatchObject({
    beforeNs: ns(20),
  });
  expect(texts()).toEqual(['11:0', '12:0', '30:0']);
  expect(session.state).toMatchObject({ cutoff: undefined, gaps: [], boundary: 2 });
});

test('narrows the context of a line until the page reaches it', () => {
  const { session, respond, texts } = start({ pattern: 'x', line: lineKey({ tsNs: ns(10), text: '10' }) });
  respond(tasks('a'), { t: 'found', b: [line(90), line(80)] }, page(80));
  const request = respond(tasks('a'), { t: 'found', b: [line(12), line(10), line(9)] }, page());
  expect(request).toMatchObject({ beforeNs: '15001000000', filter: undefined });
  expect(texts()).toEqual(['9:0', '10:0', '12:0']);
  expect(session.state).toMatchObject({ boundary: 1, socket: 'ended' });
});

test('the buffer evicts its oldest lines, including those of older pages', () => {
  const ring = new LogRing({ lines: 3, bytes: 1_000 });
  const stored = (text: string) => ({ tsNs: '1', task: 0, level: null, text, marks: undefined });
  ring.push(stored('c'));
  ring.prepend([stored('a'), stored('b')]);
  expect([ring.isFull, ring.hasEvicted]).toEqual([true, false]);
  ring.push(stored('d'));
  expect(ring.slice(0, 9).map(({ seq, text }) => [seq, text])).toEqual([
    [-1, 'b'],
    [0, 'c'],
    [1, 'd'],
  ]);
  ring.push(stored('x'.repeat(500)));
  expect([ring.size, ring.hasEvicted]).toEqual([1, true]);
});
