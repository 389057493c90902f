import type { Service, Task } from '@skep/model';
import { expect, test } from 'vitest';

import { aSpec } from '../../testing/test-store.ts';
import { newTask } from '../slots/apply-task-plan.ts';
import { reconcileSlots } from './reconcile-incremental.ts';
import { reconcileReplicated } from './reconcile-replicated.ts';
import { RolloutProgress } from './rollout-progress.ts';

const node = () => ({ id: 'n1', spec: { availability: 'active' }, status: { state: 'ready' } }) as never;

/** Returns how many slots one step of a half-finished update examines. */
function slotsExamined(replicas: number): number {
  const meta = { version: 1, createdAtMs: 0, updatedAtMs: 0 };
  const spec = aSpec('web', { mode: { type: 'replicated', replicas } });
  const old: Service = { ...meta, id: 'web', spec, specVersion: 1 };
  const service: Service = {
    ...old,
    spec: { ...spec, task: { container: { image: 'next' } } },
    specVersion: 2,
    revisions: [{ specVersion: 2, state: 'candidate', hasServed: true }],
    updateStatus: { state: 'updating', startedAtMs: 0, message: '' },
  };
  const taskOf = (slot: number): Task => ({
    ...meta,
    ...newTask(
      slot <= replicas / 2 ? service : old,
      { slot, nodeId: 'n1', desiredState: 'running' },
      { id: `t${String(slot)}`, nowMs: 0 },
    ),
    status: { state: 'running', atMs: 0, message: '' },
    startedAtMs: 1,
    proof: 'confirmed',
  });
  const input = { service, node, nowMs: 10_000, createMax: 200 };
  const tasks = Array.from({ length: replicas }, (_, index) => taskOf(index + 1));
  const examined = new Set<object>();
  const traced = <T extends object>(target: T): T =>
    new Proxy(target, {
      get: (_target, key) => {
        examined.add(target);
        return Reflect.get(target, key);
      },
    });
  const slots = reconcileReplicated({ ...input, tasks }).progress?.all() ?? [];
  const progress = new RolloutProgress(slots.map((slot) => traced({ ...slot, slot: traced(slot.slot) })));
  const step = () => reconcileSlots({ ...input, tasksOf: (slot) => [taskOf(Number(slot))] }, ['1'], progress);
  step();
  examined.clear();
  expect(step()?.create).toMatchObject([{ slot: replicas / 2 + 1 }]);
  return examined.size;
}

test('a step of a rolling update does not examine the other slots', () => {
  expect(slotsExamined(400)).toBe(slotsExamined(20));
});
