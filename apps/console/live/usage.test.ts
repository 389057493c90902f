import { expect, test } from 'vitest';

import type { NodeUsage } from '@skep/contract';

import { usageBar, totalUsage } from './usage.ts';

const node = (part: Partial<NodeUsage>): NodeUsage => ({
  id: 'n',
  name: 'n',
  state: 'ready',
  tasks: 0,
  memoryReservedBytes: 0,
  memoryTotalBytes: 0,
  ...part,
});
const usage = { atMs: 1, intervalMs: 10_000, cpusUsed: 1.5, memoryUsedBytes: 100 };

test('sums node usage, unless a ready node has not reported', () => {
  expect(totalUsage([node({ usage }), node({ usage }), node({ state: 'down' })])).toEqual({
    nanoCpus: 3e9,
    memoryBytes: 200,
  });
  expect(totalUsage([node({ usage }), node({})])).toEqual({ nanoCpus: undefined, memoryBytes: undefined });
  expect(totalUsage([])).toEqual({ nanoCpus: undefined, memoryBytes: undefined });
});

test('scales a bar to the limit, or else to fit usage and reservation', () => {
  expect(usageBar({ used: 50, reserved: 25, limit: 100 })).toEqual({ share: 0.5, mark: 0.25 });
  expect(usageBar({ used: undefined, reserved: undefined, limit: 100 })).toEqual({
    share: undefined,
    mark: undefined,
  });
  const { share = 0, mark = 0 } = usageBar({ used: 200, reserved: 100, limit: undefined });
  expect(share).toBeCloseTo(2 * mark);
  expect(share).toBeLessThan(0.75);
  expect(usageBar({ used: 5, reserved: undefined, limit: undefined })).toEqual({
    share: undefined,
    mark: undefined,
  });
});
