import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { processTimers } from '@skep/io/timers';

import { BandwidthLimiter } from './bandwidth-limiter.ts';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

/** Starts a transfer that sends as fast as the limiter allows, and counts its bytes. */
function startTransfer(limiter: BandwidthLimiter, nodeId: string): { readonly sent: () => number } {
  let sent = 0;
  const sendForever = async (): Promise<void> => {
    for (;;) {
      await limiter.acquire(nodeId, 10);
      sent += 10;
    }
  };
  void sendForever();
  return { sent: () => sent };
}

test('shares the limit equally between nodes, regardless of their number of connections', async () => {
  const limiter = new BandwidthLimiter(1_000, processTimers, () => Date.now());
  const greedy = Array.from({ length: 5 }, () => startTransfer(limiter, 'greedy'));
  const modest = startTransfer(limiter, 'modest');
  await vi.advanceTimersByTimeAsync(10_000);
  const sentGreedy = greedy.reduce((sum, { sent }) => sum + sent(), 0);
  expect(sentGreedy + modest.sent()).toBeGreaterThan(9_900);
  expect(sentGreedy + modest.sent()).toBeLessThan(10_100);
  expect(Math.abs(sentGreedy - modest.sent())).toBeLessThan(50);
});

test('without a limit every transfer starts at once and no timer is set', async () => {
  const limiter = new BandwidthLimiter(0, processTimers, () => Date.now());
  const started: string[] = [];
  for (const nodeId of ['a', 'a', 'b']) {
    void limiter.acquire(nodeId, 1e9).then(() => started.push(nodeId));
  }
  expect(vi.getTimerCount()).toBe(0);
  await vi.advanceTimersByTimeAsync(0);
  expect(started).toEqual(['a', 'a', 'b']);
});
