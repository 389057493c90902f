import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { processTimers } from '@skep/io/timers';
import { type Task, type TaskStatus } from '@skep/model';
import type { LeaseRequest, LeaseResponse } from '@skep/wire';

import type { LeaseGuard } from './lease-guard.ts';
import { TaskLeases } from './task-leases.ts';

const task = { id: 't1', isLeased: true } as Task;
const READY: TaskStatus = { state: 'ready', atMs: 0, message: '' };

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

function setUp(deadlines = new Map<string, number>()) {
  const guard: LeaseGuard = {
    nowMs: () => Date.now(),
    load: () => new Map(deadlines),
    setDeadline: (id, atMs) => void deadlines.set(id, atMs),
    watch: () => Promise.resolve(),
    hasKilled: () => false,
    release: (id) => void deadlines.delete(id),
  };
  const requests: LeaseRequest[] = [];
  const granted = vi.fn();
  const send = (request: LeaseRequest): boolean => requests.push(request) > 0;
  const leases = new TaskLeases({ guard, timers: processTimers, log: { warn: vi.fn() }, send, granted });
  leases.start();
  leases.follow({ task, status: READY });
  leases.connected();
  const respond = (changes: Partial<LeaseResponse> = {}): void => {
    const { sentAtMs, taskIds, isExtended } = requests.at(-1)!;
    leases.receive({
      t: 'leases',
      sentAtMs,
      granted: taskIds,
      refused: [],
      isExtended,
      mayStart: true,
      ...changes,
    });
  };
  return { leases, deadlines, requests, granted, respond };
}

test('a task starts after a grant, which counts from its request', () => {
  const { leases, deadlines, granted, respond } = setUp();
  expect(leases.stateOf(task)).toBe('awaited');
  vi.advanceTimersByTime(3_500);
  respond();
  expect(deadlines.get('t1')).toBe(2_000 + 16_000);
  expect(granted).toHaveBeenCalledWith('t1');
  expect(leases.stateOf(task)).toBe('held');

  leases.connected();
  expect(leases.stateOf(task)).toBe('awaited');
});

test('a start that outlasts the lease fails before the process runs', async () => {
  const { leases, respond } = setUp();
  respond();
  const start = leases.startOptionsOf(task).guard!;
  await start('cgroup');
  vi.advanceTimersByTime(16_000);
  await expect(start('cgroup')).rejects.toThrow('could not renew the lease');
  expect(leases.stateOf(task)).toBe('lost');
});

test('a refusal ends the lease at once', () => {
  const { deadlines, respond } = setUp();
  respond();
  respond({ granted: [], refused: ['t1'] });
  expect(deadlines.get('t1')).toBe(0);
});

test('a leader that allows no starts only renews the leases that still last', () => {
  const { leases, deadlines, respond } = setUp(new Map([['running', 5_000]]));
  respond({ mayStart: false });
  expect([deadlines.get('running'), deadlines.get('t1')]).toEqual([16_000, undefined]);
  expect(leases.stateOf(task)).toBe('awaited');
});

test('a restart extends the leases, and the next swarmd shortens them', async () => {
  const { leases, deadlines, respond } = setUp();
  const stopped = leases.stop({ isRestart: true });
  respond();
  await stopped;
  expect(deadlines.get('t1')).toBe(60_000);
  vi.advanceTimersByTime(10_000);
  setUp(deadlines).leases.shorten();
  expect(deadlines.get('t1')).toBe(26_000);
});

test('sends nothing and has no timer without leases', () => {
  const { leases, requests } = setUp();
  leases.follow({ task, status: { ...READY, state: 'complete' } });
  leases.follow({ task: { id: 'plain' } as Task, status: READY });
  requests.length = 0;
  leases.connected();
  vi.advanceTimersByTime(10_000);
  expect([requests, vi.getTimerCount()]).toEqual([[], 0]);
});
