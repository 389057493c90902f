import { expiredBeforeMsOf } from '@skep/model';
import { expect, test } from 'vitest';

import { RetentionPruner } from './retention-pruner.ts';

const DAY_MS = 86_400_000;

test('deletes by the retention, and trusts a jump of the clock only after a day', async () => {
  const days = { wall: 100, monotonic: 0 };
  const audit: { retentionDays?: number } = {};
  const cutoffs: number[] = [];
  const pruner = new RetentionPruner({
    clock: { nowMs: () => days.wall * DAY_MS, monotonicMs: () => days.monotonic * DAY_MS },
    intervalMs: 60_000,
    expiredBeforeMs: (nowMs) => expiredBeforeMsOf(audit, nowMs),
    isAvailable: () => true,
    removeBefore: (atMs) => Promise.resolve(cutoffs.push(atMs / DAY_MS)),
  });
  await pruner.reconcile();
  audit.retentionDays = 30;
  for (const [wall, monotonic] of [
    [100, 0],
    [900, 0.5],
    [900.5, 1],
    [901, 1.5],
  ] as const) {
    Object.assign(days, { wall, monotonic });
    await pruner.reconcile();
  }
  expect(cutoffs).toEqual([70, 70.5, 71, 871]);
});
