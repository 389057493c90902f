import { expect, test } from 'vitest';

import type { TaskRow } from '../../live/rows.ts';
import { lifecycleOf } from './lifecycle-steps.ts';

const NOW_MS = 100_000;

/** Returns the lifecycle of a scheduled task that was created at 10 s. */
function lifecycle(status: object, part: Partial<TaskRow> = {}) {
  const task = { createdAtMs: 10_000, nodeId: 'n1', status, ...part } as unknown as TaskRow;
  return lifecycleOf(task, NOW_MS);
}

test('reports the startup time and the run time of a running task', () => {
  expect(lifecycle({ state: 'running' }, { startedAtMs: 12_000 })).toEqual({
    step: 'running',
    untilRunningMs: 2_000,
    runningMs: 88_000,
  });
});

test("measures an ended task's run time up to its end", () => {
  expect(lifecycle({ state: 'failed' }, { startedAtMs: 12_000, endedAtMs: 15_000 })).toEqual({
    step: 'running',
    untilRunningMs: 2_000,
    runningMs: 3_000,
  });
});

test('reports no durations without timestamps', () => {
  const nothing = { untilRunningMs: undefined, runningMs: undefined };
  expect(lifecycle({ state: 'preparing' })).toEqual({ step: 'preparing', ...nothing });
  expect(lifecycle({ state: 'shutdown' })).toEqual({ step: 'preparing', ...nothing });
});

test.each([
  ['no image', { state: 'rejected', reason: { code: 'image.notfound' } }, 'preparing'],
  [
    'no such command',
    { state: 'failed', reason: { code: 'start.command' }, container: { containerId: 'c', exitCode: 127 } },
    'starting',
  ],
  [
    'never healthy',
    { state: 'failed', reason: { code: 'run.health' }, container: { containerId: 'c', exitCode: 137 } },
    'starting',
  ],
  ['a short job', { state: 'complete', container: { containerId: 'c', exitCode: 0 } }, 'running'],
])('reports the last step of a task that ended before it ran: %s', (_what, status, step) => {
  const ended = lifecycle(status, { endedAtMs: 11_500 });
  expect(ended).toEqual({ step, untilRunningMs: 1_500, runningMs: undefined });
});

test("an unscheduled task's last step is pending", () => {
  const task = { createdAtMs: 1, status: { state: 'shutdown' } } as unknown as TaskRow;
  expect(lifecycleOf(task, NOW_MS).step).toBe('pending');
});
