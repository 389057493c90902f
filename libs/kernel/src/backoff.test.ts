import { expect, test } from 'vitest';

import { backoffMs } from './backoff.ts';

const POLICY = { baseMs: 100, maxMs: 1000 };

test('doubles the delay up to the limit, also after the power has overflowed', () => {
  expect([0, 1, 2, 3, 4, 5000].map((retry) => backoffMs(retry, POLICY))).toEqual([
    100, 200, 400, 800, 1000, 1000,
  ]);
});

test('has no limit by default', () => {
  expect(backoffMs(10, { baseMs: 100 })).toBe(102_400);
});

test('applies jitter after the limit', () => {
  expect([0, 0.5].map((random) => backoffMs(9, POLICY, () => random))).toEqual([500, 750]);
});
