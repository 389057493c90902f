import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { callAt } from './call-at.ts';

beforeEach(() => {
  vi.useFakeTimers({ now: 1_000 });
});

afterEach(() => {
  vi.useRealTimers();
});

test('rounds a fractional deadline up to the next millisecond', () => {
  const run = vi.fn();
  callAt(1_050.5, run);
  vi.advanceTimersByTime(50);
  expect(run).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(run).toHaveBeenCalledTimes(1);
});

test('rearms a timer that fires early by the wall clock', () => {
  const run = vi.fn();
  callAt(1_050, run);
  vi.setSystemTime(990);
  vi.advanceTimersByTime(50);
  expect(run).not.toHaveBeenCalled();
  vi.advanceTimersByTime(10);
  expect(run).toHaveBeenCalledTimes(1);
});

test('fires immediately for a deadline in the past', () => {
  const run = vi.fn();
  callAt(10, run);
  vi.advanceTimersByTime(0);
  expect(run).toHaveBeenCalledTimes(1);
});

test('does not fire early for a deadline beyond the limit of setTimeout', () => {
  const run = vi.fn();
  const cancel = callAt(100 * 365 * 86_400_000, run);
  vi.advanceTimersByTime(60 * 86_400_000);
  expect(run).not.toHaveBeenCalled();
  cancel();
  expect(vi.getTimerCount()).toBe(0);
});
