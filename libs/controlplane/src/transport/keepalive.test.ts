import { EventEmitter } from 'node:events';

import { afterEach, expect, test, vi } from 'vitest';
import type { WebSocket } from 'ws';

import { DEAD_AFTER_MS, startKeepalive } from './keepalive.ts';

afterEach(() => {
  vi.useRealTimers();
});

test('a side that is not reading keeps its peer from terminating the connection', () => {
  vi.useFakeTimers();
  const open = { readyState: 1, OPEN: 1, terminate: vi.fn(), ping: vi.fn() };
  const writer = Object.assign(new EventEmitter(), open);
  const reader = Object.assign(new EventEmitter(), open, { pong: () => writer.emit('pong') });
  startKeepalive(writer as unknown as WebSocket);
  startKeepalive(reader as unknown as WebSocket, { isHeldBack: () => true });
  vi.advanceTimersByTime(3 * DEAD_AFTER_MS);
  expect(open.terminate).not.toHaveBeenCalled();
  reader.emit('close');
  vi.advanceTimersByTime(DEAD_AFTER_MS);
  expect(open.terminate).toHaveBeenCalled();
  writer.emit('close');
});
