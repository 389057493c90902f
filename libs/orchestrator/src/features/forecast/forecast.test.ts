import type { ServiceSpec, Task, TaskStatus } from '@skep/model';
import { expect, test } from 'vitest';

import { NodeSet } from '../../placement/scheduler/node-set.ts';
import { TestStore } from '../../testing/test-store.ts';
import { createService, updateService } from '../services/service.ts';
import type { Forecast } from './forecast-global.ts';
import { forecastTasks } from './forecast.ts';

const spec = (replicas: number, image = 'web:1', constraints: string[] = []): ServiceSpec => ({
  name: 'web',
  task: { container: { image }, placement: { constraints } },
  mode: { type: 'replicated', replicas },
});

/** Creates a store with one node and a service whose tasks have the given statuses. */
function storeWith(current: ServiceSpec, statuses: readonly Partial<TaskStatus>[]): TestStore {
  const store = new TestStore();
  store.addNode('n1');
  const service = store.run((tx) => createService(tx, current, store));
  statuses.forEach((status, index) => {
    store.run((tx) =>
      tx.create('task', {
        id: `t${String(index)}`,
        serviceId: service.id,
        serviceName: 'web',
        slot: index + 1,
        spec: service.spec.task,
        specVersion: service.specVersion,
        status: { state: 'running', atMs: 0, message: '', ...status },
        desiredState: 'running',
        networks: [],
        ...(status.state === 'pending' ? {} : { nodeId: 'n1' }),
      } satisfies Omit<Task, 'version' | 'createdAtMs' | 'updatedAtMs'>),
    );
  });
  return store;
}

function forecast(store: TestStore, desired: ServiceSpec): Forecast {
  return store.run((tx) => {
    const before = tx.byName('service', 'web');
    const after =
      before === undefined
        ? createService(tx, desired, store)
        : updateService(tx, { service: before.id, spec: desired });
    return forecastTasks(tx, before, after, { nodes: NodeSet.fromTotals(tx) });
  });
}

const UNSCHEDULABLE: Partial<TaskStatus> = { state: 'pending', reason: { code: 'sched.constraint' } };

test('counts unschedulable tasks as waiting, not started', () => {
  const impossible = spec(3, 'web:1', ['node.labels.gpu==1']);
  expect(forecast(storeWith(spec(0), []), impossible)).toEqual({
    started: 0,
    restarted: 0,
    stopped: 0,
    waiting: { tasks: 3, because: 'no suitable node (scheduling constraints not satisfied on 1 node)' },
  });
});

test('counts pending tasks as started when the change makes them schedulable', () => {
  const store = storeWith(spec(3, 'web:1', ['node.labels.gpu==1']), [
    UNSCHEDULABLE,
    UNSCHEDULABLE,
    UNSCHEDULABLE,
  ]);
  expect(forecast(store, spec(3))).toEqual({ started: 3, restarted: 0, stopped: 0 });
});

test('restarts only tasks with a different spec', () => {
  const store = storeWith(spec(3), [{}, {}, {}]);
  store.run((tx) => {
    const task = tx.get('task', 't0');
    const container = { image: 'web:2' };
    tx.patch('task', 't0', { spec: { ...task?.spec, container }, specVersion: 1 });
  });
  expect(forecast(store, spec(3))).toMatchObject({ restarted: 1 });
  expect(forecast(storeWith(spec(3), [{}, {}, {}]), spec(3, 'web:2'))).toMatchObject({ restarted: 3 });
});

test('restarts tasks on nodes that a new constraint excludes, if another node matches', () => {
  const store = storeWith(spec(2), [{}, {}]);
  expect(forecast(store, spec(2, 'web:1', ['node.labels.gpu==1']))).toMatchObject({ restarted: 0 });
  store.addNode('n2');
  expect(forecast(store, spec(2, 'web:1', ['node.id==n2']))).toMatchObject({ restarted: 2 });
});

test('reschedules tasks over a lowered per-node limit, or counts them as waiting', () => {
  const limited: ServiceSpec = {
    ...spec(3),
    task: { ...spec(3).task, placement: { maxReplicasPerNode: 1 } },
  };
  const store = storeWith(spec(3), [{}, {}, {}]);
  const because = 'no suitable node (max replicas per node limit exceed)';
  expect(forecast(store, limited)).toEqual({
    started: 0,
    restarted: 0,
    stopped: 0,
    waiting: { tasks: 1, because },
  });
  store.addNode('n2');
  store.addNode('n3');
  expect(forecast(store, limited)).toEqual({ started: 0, restarted: 2, stopped: 0 });
});

test('scaling starts and stops the difference', () => {
  expect(forecast(storeWith(spec(2), [{}, {}]), spec(5))).toEqual({ started: 3, restarted: 0, stopped: 0 });
  expect(forecast(storeWith(spec(2), [{}, {}]), spec(1))).toEqual({ started: 0, restarted: 0, stopped: 1 });
});
