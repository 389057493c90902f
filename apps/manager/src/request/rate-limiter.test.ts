import { expect, test } from 'vitest';

import { RateLimiter } from './rate-limiter.ts';

test('blocks only the sender over the limit, until the next minute', () => {
  const limit = new RateLimiter(2);
  const record = (nowMs: number) => {
    limit.record('a', nowMs);
  };
  record(1000);
  expect(limit.waitSeconds('a', 1000)).toBeUndefined();
  record(2000);
  expect([limit.waitSeconds('a', 2000), limit.waitSeconds('b', 2000)]).toEqual([58, undefined]);
  expect(limit.waitSeconds('a', 60_000)).toBeUndefined();
});
