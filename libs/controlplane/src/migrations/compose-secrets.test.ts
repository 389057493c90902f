import { ManualClock, SwarmError } from '@skep/kernel';
import { globalTimers } from '@skep/kernel/testing';
import type { WriteTx } from '@skep/store';
import { expect, onTestFinished, test, vi } from 'vitest';

import { sourceMigration, type MigrationPorts } from './compose-secrets.ts';

test('runs only on the leader, retries after a failure, and completes once per process', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const stack = { id: 's', name: 'shop', version: 1, source: 'with a secret' };
  const patch = vi.fn();
  const tx = { list: () => [stack], get: () => stack, patch } as unknown as WriteTx;
  const clean = vi
    .fn<MigrationPorts['compose']['clean']>(() => Promise.resolve({ source: 'cleaned', variables: {} }))
    .mockRejectedValueOnce(new SwarmError('resource_exhausted', 'busy'));
  const duty = sourceMigration({
    nodeId: 'node',
    clock: new ManualClock(),
    timers: globalTimers,
    log: { debug: vi.fn(), info: vi.fn(), warn: vi.fn() },
    compose: { clean },
    view: (fn) => fn(tx),
    update: (_context, fn) => Promise.resolve({ value: fn(tx), rev: 1 }),
  });
  await vi.advanceTimersByTimeAsync(60_000);
  expect(clean).not.toHaveBeenCalled();
  duty.start();
  await vi.advanceTimersByTimeAsync(60_000);
  duty.stop();
  duty.start();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(clean).toHaveBeenCalledTimes(2);
  expect(patch.mock.calls).toEqual([['stack', 's', { source: 'cleaned', variables: {} }]]);
});

test('skips a stack with snapshots, and drops a file with secrets that is too large to parse', async () => {
  const stacks = [
    { id: 'new', source: 'secrets: {}', copies: [] },
    { id: 'plain', source: 'services: {}' },
    { id: 'old', source: 'secrets: {}' },
  ];
  const patch = vi.fn();
  const tx = { list: () => stacks, get: () => ({}), patch } as unknown as WriteTx;
  const duty = sourceMigration({
    nodeId: 'node',
    clock: new ManualClock(),
    timers: globalTimers,
    log: { debug: vi.fn(), info: vi.fn(), warn: vi.fn() },
    compose: { clean: () => Promise.reject(new SwarmError('too_large', 'too slow')) },
    view: (fn) => fn(tx),
    update: (_context, fn) => Promise.resolve({ value: fn(tx), rev: 1 }),
  });
  duty.start();
  onTestFinished(() => duty.stop());
  await expect
    .poll(() => patch.mock.calls)
    .toStrictEqual([['stack', 'old', { source: undefined, variables: undefined }]]);
});
