import { expect, test } from 'vitest';

import { ListLimiter } from './list-limiter.ts';

test('limits concurrency, queues in FIFO order and rejects when the queue is full', async () => {
  const limiter = new ListLimiter({ running: 1, waiting: 2, queueTimeoutMs: 60_000 });
  const releaseFirst = await limiter.acquire();
  const order: string[] = [];
  const second = limiter.acquire().then((release) => {
    order.push('second');
    return release;
  });
  const third = limiter.acquire().then((release) => {
    order.push('third');
    return release;
  });
  await expect(limiter.acquire()).rejects.toMatchObject({
    code: 'resource_exhausted',
    details: { retryAfterSeconds: 2 },
  });
  expect(order).toEqual([]);
  releaseFirst();
  releaseFirst();
  const releaseSecond = await second;
  expect(order).toEqual(['second']);
  releaseSecond();
  (await third)();
  expect(order).toEqual(['second', 'third']);
  (await limiter.acquire())();
});

test('rejects a request that has waited too long, and gives the slot to a later one', async () => {
  const limiter = new ListLimiter({ running: 1, waiting: 1, queueTimeoutMs: 5 });
  const release = await limiter.acquire();
  await expect(limiter.acquire()).rejects.toMatchObject({
    code: 'resource_exhausted',
    details: { retryAfterSeconds: 2 },
  });
  const later = limiter.acquire();
  release();
  await expect(later).resolves.toBeTypeOf('function');
});
