import type { Service, Task, TaskState } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { aSpec } from '../../testing/test-store.ts';
import { continueScaleUp, reconcileSlots } from './reconcile-incremental.ts';

const SERVICE: Service = {
  id: 'service',
  version: 1,
  createdAtMs: 0,
  updatedAtMs: 0,
  spec: aSpec('web', { mode: { type: 'replicated', replicas: 9 } }),
  specVersion: 1,
  revisions: [{ specVersion: 1, state: 'good' }],
};

const taskOf = (slot: number, state: TaskState, desiredState: Task['desiredState']): Task => ({
  id: `t${String(slot)}`,
  version: 1,
  createdAtMs: 0,
  updatedAtMs: 0,
  serviceId: SERVICE.id,
  serviceName: 'web',
  slot,
  nodeId: 'n1',
  spec: SERVICE.spec.task,
  specVersion: 1,
  status: { state, atMs: 0, message: '' },
  desiredState,
  networks: [],
});

const input = {
  service: SERVICE,
  node: () => ({ id: 'n1', spec: { availability: 'active' }, status: { state: 'ready' } }) as never,
  nowMs: 10_000,
  createMax: 3,
};

describe('reconciling a single slot', () => {
  test.each<[string, Task[], number | undefined]>([
    ['leaves a running task alone', [taskOf(1, 'running', 'running')], 0],
    ['replaces a failed task', [taskOf(1, 'failed', 'running')], 1],
    ['does not refill a removed slot', [taskOf(1, 'running', 'remove')], 0],
    ['does not refill a slot without tasks', [], 0],
    // Whether to fill another slot instead depends on the replica count.
    ['requires a full pass for a vacant slot', [taskOf(1, 'shutdown', 'shutdown')], undefined],
  ])('%s', (_name, tasks, created) => {
    const result = reconcileSlots({ ...input, tasksOf: () => tasks }, ['1']);
    expect(result?.create.length).toBe(created);
  });
});

test('scale-up skips occupied slots and waits for an old task that is still stopping', () => {
  const existing = [taskOf(5, 'running', 'running'), taskOf(6, 'running', 'shutdown')];
  const tasksOf = (slot: string): Task[] => existing.filter((task) => task.slot === Number(slot));
  const plan = continueScaleUp({ ...input, tasksOf }, { afterSlot: 3, count: 4 });
  expect(plan.create.map(({ slot, desiredState }) => [slot, desiredState])).toEqual([
    [4, 'running'],
    [6, 'ready'],
    [7, 'running'],
  ]);
  expect(plan.growth).toEqual({ afterSlot: 7, count: 1 });
});
