import { expect, test } from 'vitest';

import { CallLimit } from './rate-limiter.ts';

test('blocks only the sender over the limit, until the next minute', () => {
  const limit = new CallLimit(2);
  const refuse = (nowMs: number) => {
    limit.refused('a', nowMs);
  };
  refuse(1000);
  expect(limit.waitSeconds('a', 1000)).toBeUndefined();
  refuse(2000);
  expect([limit.waitSeconds('a', 2000), limit.waitSeconds('b', 2000)]).toEqual([58, undefined]);
  expect(limit.waitSeconds('a', 60_000)).toBeUndefined();
});
