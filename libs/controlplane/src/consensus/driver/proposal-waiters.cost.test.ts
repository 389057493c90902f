import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { ProposalWaiters } from './proposal-waiters.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test.each([10, 1_000])(
  'a batch of %i proposals has one timer, until the last one is settled',
  async (count) => {
    const waiters = new ProposalWaiters();
    const ids = Array.from({ length: count }, (_, i) => i + 1);
    const results = ids.map((id) => waiters.add(id, 100));
    ids.slice(1).forEach((id) => waiters.resolve(id, id + 50));
    expect(vi.getTimerCount()).toBe(1);
    waiters.resolve(1, 51);
    expect(await Promise.all(results)).toEqual(ids.map((id) => ({ logIndex: id + 50 })));
    expect([vi.getTimerCount(), waiters.size]).toEqual([0, 0]);
  },
);

test('each proposal times out at its own deadline', async () => {
  const waiters = new ProposalWaiters();
  const timedOut: number[] = [];
  const add = (id: number, timeoutMs: number): void =>
    void waiters.add(id, timeoutMs).catch(() => timedOut.push(id));
  add(1, 100);
  // Its timer ends with it, so the next proposal needs another.
  waiters.resolve(1, 1);
  add(2, 100);
  add(3, 100);
  add(4, 200);
  add(5, 100);
  waiters.endBatch();
  await vi.advanceTimersByTimeAsync(50);
  add(6, 100);
  const after: number[][] = [];
  for (let step = 0; step < 3; step += 1) {
    await vi.advanceTimersByTimeAsync(50);
    after.push(timedOut.splice(0));
  }
  expect(after).toEqual([[2, 3, 5], [6], [4]]);
});
