import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { processTimers } from '@skep/io/timers';

import { ControllerLoop, type Controller, type Term } from './controller.ts';

beforeEach(() => {
  vi.useFakeTimers({ now: 0 });
});

afterEach(() => {
  vi.useRealTimers();
});

function setUp(reconcile: Controller['reconcile']) {
  const log = { debug: vi.fn(), info: vi.fn(), warn: vi.fn() };
  const clock = { nowMs: () => Date.now(), monotonicMs: () => Date.now() };
  const terms: Term[] = [];
  const passes: number[] = [];
  const stop = vi.fn();
  const loop = new ControllerLoop({ clock, timers: processTimers, log }, (term): Controller => {
    terms.push(term);
    return {
      reconcile: () => {
        passes.push(Date.now());
        return reconcile();
      },
      stop,
    };
  });
  loop.start();
  return { loop, log, terms, passes, stop };
}

test('runs the first pass at once and the next after the returned delay', async () => {
  const { passes } = setUp(() => 100);
  await vi.advanceTimersByTimeAsync(250);
  expect(passes).toEqual([0, 100, 200]);
});

test('the earliest of several wake-ups wins', async () => {
  const { terms, passes } = setUp(() => undefined);
  await vi.advanceTimersByTimeAsync(10);
  [500, 40, 300].forEach((delayMs) => terms[0]!.wake(delayMs));
  await vi.advanceTimersByTimeAsync(1000);
  expect(passes).toEqual([0, 50]);
});

test('wake-ups during a pass cause one more pass after it', async () => {
  const { terms, passes } = setUp(() => new Promise((resolve) => setTimeout(() => resolve(undefined), 100)));
  for (let count = 0; count < 3; count += 1) {
    await vi.advanceTimersByTimeAsync(10);
    terms[0]!.wake();
  }
  await vi.advanceTimersByTimeAsync(1000);
  expect(passes).toEqual([0, 100]);
});

test('retries a pass that throws, warns once, and reports the failure until a pass succeeds', async () => {
  const error = new Error('disk full');
  const { loop, log, passes } = setUp(vi.fn().mockRejectedValueOnce(error).mockRejectedValueOnce(error));
  await vi.advanceTimersByTimeAsync(1500);
  expect(loop.failure).toMatchObject({ error: 'disk full', sinceMs: 0 });
  await vi.advanceTimersByTimeAsync(5000);
  expect([passes, loop.failure]).toEqual([[0, 1000, 2000], undefined]);
  expect(log.warn.mock.calls).toMatchObject([[{ reason: 'disk full' }, expect.any(String)]]);
});

test('stopping aborts the term, and the next term gets a new controller', async () => {
  const { loop, terms, passes, stop } = setUp(() => 100);
  await vi.advanceTimersByTimeAsync(10);
  const first = loop.current;
  loop.stop();
  terms[0]!.wake();
  await vi.advanceTimersByTimeAsync(990);
  expect(passes).toEqual([0]);
  expect(stop).toHaveBeenCalledOnce();
  expect(terms[0]!.signal.reason).toMatchObject({ code: 'unavailable' });
  expect(loop.current).toBeUndefined();

  loop.start();
  await vi.advanceTimersByTimeAsync(0);
  expect(passes).toEqual([0, 1000]);
  expect(loop.current).not.toBe(first);
});
