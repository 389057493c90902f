import type { Task, TaskState } from '@skep/model';
import { expect, test } from 'vitest';

import { planReap } from './plan-reap.ts';

/** Builds the tasks of one slot, oldest first. */
function tasksOf(...states: readonly TaskState[]): Task[] {
  return states.map((state, index) => ({
    id: `t${String(index)}`,
    version: index + 1,
    attempt: index + 1,
    // The clock does not order the tasks.
    createdAtMs: -index,
    updatedAtMs: index,
    serviceId: 'service',
    serviceName: 'web',
    slot: 1,
    nodeId: 'n1',
    spec: { container: { image: 'busybox' } },
    specVersion: 1,
    status: { state, atMs: index, message: '' },
    desiredState: state === 'running' ? 'running' : 'shutdown',
    networks: [],
  }));
}

const node = { id: 'n1', status: { state: 'ready', addr: '' } } as never;

test.each<[number, readonly TaskState[], string[]]>([
  [5, ['failed', 'failed', 'running'], []],
  [2, ['failed', 'failed', 'running'], ['t0']],
  [0, ['failed', 'failed', 'running'], ['t1', 't0']],
  // Without its last task, the slot would be refilled and a one-shot task would run again.
  [0, ['failed', 'complete'], ['t0']],
  [1, ['failed', 'complete'], ['t0']],
])('with history limit %d and tasks %j, removes %j', (historyLimit, states, removed) => {
  const plan = planReap({ tasks: tasksOf(...states), node: () => node, historyLimit, nowMs: 1_000 });
  expect(plan.remove).toEqual(removed);
});
