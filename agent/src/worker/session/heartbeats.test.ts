import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { processTimers } from '@skep/io/timers';

import { Heartbeats } from './heartbeats.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function start(isSending = true) {
  const events: string[] = [];
  const heartbeats = new Heartbeats({
    timers: processTimers,
    intervalMs: 100,
    send: () => isSending && events.push('sent') > 0,
    report: (fault) => events.push(fault),
  });
  return { heartbeats, events };
}

test('reports no fault while each response is in time', () => {
  const { heartbeats, events } = start();
  vi.advanceTimersByTime(49);
  for (let beat = 0; beat < 5; beat += 1) {
    vi.advanceTimersByTime(100);
    expect(heartbeats.received()).toBe(false);
  }
  expect(events).toEqual(['sent', 'sent', 'sent', 'sent', 'sent']);
});

test('reports each late response, and silence after three, until a frame arrives', () => {
  const { heartbeats, events } = start();
  vi.advanceTimersByTime(400);
  expect(events.splice(0).join(' ')).toBe('sent late sent late sent late silent sent');
  expect([heartbeats.received(), heartbeats.received()]).toEqual([true, false]);
  vi.advanceTimersByTime(100);
  heartbeats.stop();
  vi.advanceTimersByTime(1000);
  expect(events).toEqual(['sent']);
});

test('expects no response to a heartbeat that was left out', () => {
  const { events } = start(false);
  vi.advanceTimersByTime(1000);
  expect(events).toEqual([]);
});
