import { expect, test } from 'vitest';

import { longerTail, startOf } from './range.ts';
import { Tails } from './tails.ts';

const NOW_MS = 1_000_000;

function connected(): Tails {
  const tails = new Tails();
  tails.connected(3, NOW_MS);
  return tails;
}

/** Delivers lines with these times, and returns the times of the accepted ones. */
function deliver(tails: Tails, task: number, times: readonly number[], nowMs = NOW_MS): readonly number[] {
  return times.filter((ms) => tails.accept(task, `${String(ms)}000000`, nowMs));
}

test('the common start is the latest start of a full tail', () => {
  const tails = connected();
  deliver(tails, 0, [10, 20, 30]);
  deliver(tails, 1, [500, 600, 700]);
  deliver(tails, 2, [800, 900]);
  expect([[], [1], [0, 1]].map((hidden) => tails.commonStartMs(hidden))).toEqual([500, 10, undefined]);
});

test('new lines do not fill a tail', () => {
  const tails = connected();
  const laterMs = NOW_MS + 60_000;
  deliver(tails, 0, [10, 20]);
  deliver(tails, 0, [laterMs, laterMs], laterMs);
  deliver(tails, 1, [laterMs, laterMs, laterMs], laterMs);
  expect(tails.commonStartMs([])).toBeUndefined();
});

test('a tail counts if it arrives slowly, if its node’s clock is ahead, or if its node returns later', () => {
  const tails = connected();
  const laterMs = NOW_MS + 60_000;
  deliver(tails, 0, [laterMs, laterMs, laterMs]);
  deliver(tails, 1, [10, 20, 30], laterMs);
  tails.markUnreachable(2);
  deliver(tails, 2, [laterMs - 3, laterMs - 2, laterMs - 1], laterMs);
  expect([[], [0], [0, 2]].map((hidden) => tails.commonStartMs(hidden))).toEqual([laterMs, laterMs - 3, 10]);
});

test('a reconnect drops duplicates per task, and moves the start only if it leaves a gap', () => {
  const tails = connected();
  deliver(tails, 0, [10, 20]);
  deliver(tails, 1, [90]);
  tails.connected(3, NOW_MS);
  expect(deliver(tails, 0, [20, 30, 40])).toEqual([30, 40]);
  expect(tails.commonStartMs([])).toBeUndefined();
  deliver(tails, 1, [200, 300, 400]);
  expect(tails.commonStartMs([])).toBe(200);
});

test('a tail that a lost connection interrupted is still found to be cut', () => {
  const tails = connected();
  deliver(tails, 0, [30]);
  expect([tails.isLoading(NOW_MS), tails.isLoading(NOW_MS + 60_000)]).toEqual([true, false]);
  tails.connected(10, NOW_MS);
  expect(deliver(tails, 0, [20, 30, 40])).toEqual([40]);
  expect(tails.commonStartMs([])).toBe(30);
});

test('a connection resumes before the newest line, or repeats the request if a source failed', () => {
  const start = (newestMs: number | undefined, hasGaps: boolean) =>
    startOf({ tail: 200, lastMs: 60_000 }, { newestMs, hasGaps }, NOW_MS);
  expect(start(undefined, false)).toEqual({ tail: 200, sinceMs: 940_000 });
  expect(start(990_000, false)).toEqual({ sinceMs: 985_000 });
  expect(start(990_000, true)).toEqual({ tail: 1_000, sinceMs: 940_000 });
});

test('the tail grows up to the limit of the manager', () => {
  expect([200, 25_000, 100_000].map((tail) => longerTail(tail))).toEqual([1_000, 100_000, undefined]);
});
