import {
  MANAGER_LEVEL,
  SESSION_LEVEL,
  SESSION_LEVEL_LABEL,
  sidecarNetwork,
  type ServiceSpec,
} from '@skep/model';
import { FAILOVER_LABEL } from '@skep/model/task-lease';
import { expireLease } from '@skep/orchestrator';
import { removeNode } from '@skep/orchestrator/admin/nodes/node';
import { restartService, updateService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { deploy, setUp } from './testing/cluster-helpers.ts';
import { aSpec } from './testing/mini-cluster.ts';

const AUTOMATIC = { labels: { [FAILOVER_LABEL]: 'automatic' } };
const container = { image: 'good:1' };

/** Three drained managers, and the workers `n4` and `n5`. */
function newCluster() {
  const cluster = setUp(5);
  for (const [index, node] of cluster.view.list('node').entries()) {
    const engine = {
      version: '1',
      labels: { [SESSION_LEVEL_LABEL]: String(SESSION_LEVEL) },
    };
    const manager = {
      raftId: index + 1,
      addr: node.id,
      reachability: 'reachable',
      isLeader: false,
      level: MANAGER_LEVEL,
    } as const;
    const role = index < 3 ? ({ manager, spec: { role: 'manager', availability: 'drain' } } as const) : {};
    cluster.run((tx) =>
      tx.patch('node', node.id, { ...role, description: { ...node.description!, engine } }),
    );
  }
  return cluster;
}

function start(changes: Partial<ServiceSpec> = AUTOMATIC) {
  const cluster = newCluster();
  const id = deploy(cluster, aSpec('db', 1, changes));
  cluster.pass(10_000);
  const current = () => cluster.running(id)[0]!;
  /** Reports what a node reports after its guard has killed the task. */
  const fence = () => {
    const status = {
      state: 'shutdown',
      atMs: 0,
      message: '',
      reason: { code: 'run.lease' },
    } as const;
    cluster.run((tx) => tx.setTaskStatus(current().id, status));
    cluster.pass(1_000);
  };
  return { cluster, id, current, fence };
}

test.each<[string, Partial<ServiceSpec>]>([
  ['no effect in global mode', { mode: { type: 'global' } }],
  ['use stop-first, or remove the label skep.failover', { update: { order: 'start-first' } }],
])('rejects the label: %s', (message, changes) => {
  expect(() => deploy(newCluster(), aSpec('db', 1, { ...AUTOMATIC, ...changes }))).toThrow(message);
});

test('only a service that gains the label needs three managers', () => {
  const { cluster, id } = start();
  cluster.run((tx) => tx.patch('node', 'n3', { manager: undefined }));
  expect(() => deploy(cluster, aSpec('other', 1, AUTOMATIC))).toThrow('requires 3 managers');
  cluster.run((tx) => updateService(tx, { service: id, spec: aSpec('db', 2, AUTOMATIC) }));
});

test('the sidecars of tasks with a lease have one too', () => {
  const cluster = newCluster();
  deploy(cluster, aSpec('db', 4, AUTOMATIC));
  deploy(cluster, aSpec('agent', 4, { task: { container, networks: [{ target: sidecarNetwork('db') }] } }));
  cluster.pass(10_000);
  const tasks = cluster.view.list('task');
  expect(tasks.filter(({ isLeased, nodeId }) => isLeased === true && nodeId !== undefined)).toHaveLength(8);
});

test('a sidecar that has outlived its target is replaced only when its lease has expired', () => {
  const { cluster, current, fence } = start();
  const id = deploy(
    cluster,
    aSpec('agent', 1, { task: { container, networks: [{ target: sidecarNetwork('db') }] } }),
  );
  cluster.pass(10_000);
  const { id: taskId, nodeId = '' } = cluster.running(id)[0]!;
  cluster.killNode(nodeId, 0, { state: 'disconnected' });
  cluster.pass(1_000);
  fence();
  cluster.pass(10_000);
  expect(current().nodeId).not.toBe(nodeId);
  expect(cluster.running(id)).toEqual([]);
  cluster.run((tx) => expireLease(tx, taskId));
  cluster.pass(5_000);
  expect(cluster.running(id)).toHaveLength(1);
});

test('adding or removing the label replaces the tasks', () => {
  const { cluster, id, current } = start({});
  for (const [changes, isLeased] of [
    [AUTOMATIC, true],
    [{}, undefined],
  ] as const) {
    cluster.run((tx) => updateService(tx, { service: id, spec: aSpec('db', 1, changes) }));
    cluster.pass(30_000);
    expect(current().isLeased).toBe(isLeased);
  }
});

test.each([
  ['down', { state: 'down' }],
  ['held', { state: 'down', isHeld: true }],
  ['disconnected', { state: 'disconnected' }],
  ['removed', { state: 'down' }],
] as const)('the task of a node that is %s is replaced when its lease has expired', (what, status) => {
  const { cluster, id, current } = start();
  const { id: taskId, nodeId = '' } = current();
  cluster.killNode(nodeId, 0, status);
  cluster.pass(5_000);
  if (what === 'removed') {
    cluster.run((tx) => removeNode(tx, { node: nodeId }));
  }
  cluster.pass(60_000);
  expect(cluster.running(id).filter((task) => task.id !== taskId)).toEqual([]);
  cluster.run((tx) => expireLease(tx, taskId));
  cluster.pass(1_000);
  expect(current().nodeId).not.toBe(nodeId);
  expect(cluster.recordedEvents().filter(({ action }) => action === 'task.fenced')).toHaveLength(1);
});

test('a fenced task is replaced at once, uses no restart attempt, and does not fail an update', () => {
  const restart = { maxAttempts: 1, delayNs: 600e9 };
  const { cluster, id, current, fence } = start({
    ...AUTOMATIC,
    task: { container, restart },
    update: { monitorNs: 30e9 },
  });
  cluster.run((tx) => restartService(tx, { service: id }));
  cluster.pass(2_000);
  [1, 2, 3].forEach(fence);
  expect(current().restarts).toBeUndefined();
  cluster.pass(60_000);
  expect(cluster.view.get('service', id)?.updateStatus?.state).toBe('completed');
  expect(cluster.recordedEvents().filter(({ action }) => action === 'task.fenced')).toHaveLength(3);
});

test('a fenced task with the restart condition none is not replaced', () => {
  const { cluster, id, fence } = start({ ...AUTOMATIC, task: { container, restart: { condition: 'none' } } });
  fence();
  expect(cluster.tasks(id)).toEqual([]);
});
