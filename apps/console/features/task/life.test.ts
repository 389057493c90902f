import { expect, test } from 'vitest';

import type { TaskRow } from '../../live/rows.ts';
import { lifeOf } from './life.ts';

const NOW_MS = 100_000;

/** Returns the lifecycle of a scheduled task that was created at 10 s. */
function life(status: object, part: Partial<TaskRow> = {}) {
  const task = { createdAtMs: 10_000, nodeId: 'n1', status, ...part } as unknown as TaskRow;
  return lifeOf(task, NOW_MS);
}

test('a task that runs tells how long it took to start, and how long it has run', () => {
  expect(life({ state: 'running' }, { startedAtMs: 12_000 })).toEqual({
    step: 'running',
    untilRunningMs: 2_000,
    runningMs: 88_000,
  });
});

test('one that has ended ran until its end, whatever the time is', () => {
  expect(life({ state: 'failed' }, { startedAtMs: 12_000, endedAtMs: 15_000 })).toEqual({
    step: 'running',
    untilRunningMs: 2_000,
    runningMs: 3_000,
  });
});

test('what nobody noted is not made up', () => {
  const nothing = { untilRunningMs: undefined, runningMs: undefined };
  expect(life({ state: 'preparing' })).toEqual({ step: 'preparing', ...nothing });
  expect(life({ state: 'shutdown' })).toEqual({ step: 'preparing', ...nothing });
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
  ['a job that was quick', { state: 'complete', container: { containerId: 'c', exitCode: 0 } }, 'running'],
])('a task that ended before it ran names the step it got to: %s', (_what, status, step) => {
  const ended = life(status, { endedAtMs: 11_500 });
  expect(ended).toEqual({ step, untilRunningMs: 1_500, runningMs: undefined });
});

test('one that found no node got no further than waiting for one', () => {
  const task = { createdAtMs: 1, status: { state: 'shutdown' } } as unknown as TaskRow;
  expect(lifeOf(task, NOW_MS).step).toBe('pending');
});
