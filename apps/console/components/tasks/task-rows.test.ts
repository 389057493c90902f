import { expect, test } from 'vitest';

import type { NodeRow, TaskRow } from '../../live/rows.ts';
import { compareTasks, shellBlocker, stateSinceMs } from './task-rows.ts';

const node = (state: string) => ({ status: { state, sinceMs: 50 } }) as unknown as NodeRow;
const task = (serviceName: string, slot: number, state = 'running') =>
  ({
    serviceName,
    slot,
    nodeId: 'n',
    desiredState: 'running',
    createdAtMs: 1,
    status: { state, atMs: 10 },
  }) as unknown as TaskRow;

test('keeps the tasks of a service together, and lists ended tasks last', () => {
  const sorted = [task('api', 1), task('api', 2), task('web', 1), task('api', 1, 'failed')];
  expect(sorted.toReversed().toSorted(compareTasks)).toEqual(sorted);
});

test('allows a shell in a task that waits for its checks', () => {
  const starting = task('web', 1, 'starting');
  const status = { ...starting.status, container: { containerId: 'c' } };
  expect(shellBlocker(starting, node('ready'))).toBe('shellNeedsRunning');
  expect(shellBlocker({ ...starting, status }, node('ready'))).toBeUndefined();
});

test.each([
  ['running', 'ready', 10, undefined],
  ['running', 'down', 50, 'shellNeedsNode'],
  ['failed', 'down', 10, 'shellNeedsRunning'],
])(
  'returns the time and the shell blocker of a %s task on a %s node',
  (state, nodeState, sinceMs, blocker) => {
    expect(stateSinceMs(task('web', 1, state), node(nodeState))).toBe(sinceMs);
    expect(shellBlocker(task('web', 1, state), node(nodeState))).toBe(blocker);
  },
);
