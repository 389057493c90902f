import { getEventListeners } from 'node:events';

import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { poll } from '@skep/kernel';

import {
  DELAY_MAX_MS,
  pollTimers,
  pollUntil,
  processTimers,
  resolvesWithin,
  sleep,
  withTimeout,
} from './timers.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const never = (): Promise<never> => new Promise(() => undefined);

test('processTimers clamps a long delay instead of firing at once', () => {
  const run = vi.fn();
  processTimers.after(DELAY_MAX_MS * 2, run);
  vi.advanceTimersByTime(DELAY_MAX_MS - 1);
  expect(run).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(run).toHaveBeenCalledOnce();
});

test('periodic checks share their wake-ups, whenever they were started', () => {
  const times: number[] = [];
  for (const periodMs of [2000, 3000, 5000, 10_000]) {
    vi.advanceTimersByTime(330);
    poll(processTimers, periodMs, () => times.push(performance.now()));
  }
  vi.advanceTimersByTime(60_000);
  expect(times.length).toBeGreaterThan(55);
  expect(times.filter((atMs) => atMs % 2000 !== 0)).toEqual([]);
});

test.each([1000, 2000, 4000])('a check with a delay of %i ms is never late', (delayMs) => {
  for (let index = 0; index < 200; index += 1) {
    const run = vi.fn();
    pollTimers.after(delayMs, run);
    vi.advanceTimersByTime(delayMs);
    expect(run).toHaveBeenCalledOnce();
    vi.advanceTimersByTime(10);
  }
});

test('a check that ran just before a shared wake-up does not run again in that wake-up', () => {
  vi.advanceTimersByTime(1999);
  const run = vi.fn();
  pollTimers.after(2000, run);
  vi.advanceTimersByTime(1999);
  expect(run).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(run).toHaveBeenCalledOnce();
});

test('only an awaited timer keeps the process alive', async () => {
  vi.useRealTimers();
  const count = (): number => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;
  const before = count();
  const cancel = processTimers.after(1000, () => undefined);
  expect(count()).toBe(before);
  cancel();
  const slept = sleep(1);
  expect(count()).toBe(before + 1);
  await slept;
});

test('sleep waits for its duration and removes its abort listener', async () => {
  const { signal } = new AbortController();
  const done = vi.fn();
  void sleep(100, { signal }).then(done);
  await vi.advanceTimersByTimeAsync(99);
  expect(done).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(done).toHaveBeenCalled();
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

test('sleep resolves and leaves no timer when the signal aborts or has aborted', async () => {
  const abort = new AbortController();
  const slept = sleep(100, { signal: abort.signal });
  abort.abort();
  await slept;
  await sleep(100, { signal: abort.signal });
  expect(vi.getTimerCount()).toBe(0);
});

test('withTimeout passes on the result or the error, and leaves no timer', async () => {
  expect(await withTimeout(Promise.resolve(7), 100, 'late')).toBe(7);
  await expect(withTimeout(Promise.reject(new Error('broken')), 100, 'late')).rejects.toThrow('broken');
  expect(vi.getTimerCount()).toBe(0);
});

test('withTimeout throws deadline_exceeded', async () => {
  const failure = withTimeout(never(), 100, 'late').catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(100);
  expect(await failure).toMatchObject({ code: 'deadline_exceeded', message: 'late' });
});

test('uses injected timers', async () => {
  const due: (() => void)[] = [];
  const timers = { after: (_ms: number, run: () => void) => (due.push(run), () => undefined) };
  const both = Promise.all([sleep(100, { timers }), resolvesWithin(never(), 100, timers)]);
  due.forEach((run) => run());
  expect(await both).toEqual([undefined, false]);
});

test('pollUntil checks at once, and then at the interval until the condition is met', async () => {
  const checkedAtMs: number[] = [];
  const startMs = performance.now();
  const isMet = (): boolean => checkedAtMs.push(performance.now() - startMs) === 3;
  const polled = pollUntil(isMet, { timeoutMs: 1000, intervalMs: 30 });
  await vi.runAllTimersAsync();
  expect(await polled).toBe(true);
  expect(checkedAtMs).toEqual([0, 30, 60]);
});

test('pollUntil returns false after a last check at the timeout', async () => {
  const isMet = vi.fn(() => false);
  const polled = pollUntil(isMet, { timeoutMs: 100, intervalMs: 50 });
  await vi.runAllTimersAsync();
  expect(await polled).toBe(false);
  expect(isMet).toHaveBeenCalledTimes(3);
});

test('pollUntil rejects with the error of the condition', async () => {
  const polled = pollUntil(() => Promise.reject(new Error('crashed')), { timeoutMs: 100, intervalMs: 50 });
  await expect(polled).rejects.toThrow('crashed');
});
