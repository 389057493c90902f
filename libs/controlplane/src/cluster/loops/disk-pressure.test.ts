import type { ServiceSpec, Task } from '@skep/model';
import { createService, rollbackService, updateService } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { replaceConditions } from '../dispatcher/nodes/node-conditions.ts';
import { MiniCluster, aSpec } from './testing/mini-cluster.ts';

const ON_N1: ServiceSpec['task'] = {
  container: { image: 'good:1' },
  placement: { constraints: ['node.id==n1'] },
};
const WITH_VOLUME: ServiceSpec['task'] = {
  container: { image: 'good:1', mounts: [{ type: 'volume', source: 'data', target: '/data' }] },
  placement: ON_N1.placement!,
};
const HOST_PORT: Partial<ServiceSpec> = {
  endpoint: {
    mode: 'vip',
    ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' }],
  },
};
const REASON = { code: 'sched.disk', params: { node: 'n1', path: '/var/lib/skep' } };

class Cluster extends MiniCluster {
  constructor() {
    super();
    ['n1', 'n2', 'n3'].forEach((id) => this.addNode(id));
  }

  setPressure(isFull: boolean): void {
    const observed = isFull
      ? [{ kind: 'diskPressure', params: { path: '/var/lib/skep', percent: '97' } }]
      : [];
    this.run((tx) => replaceConditions(tx, tx.get('node', 'n1')!, observed, () => true));
  }

  deploy(replicas: number, changes: Partial<ServiceSpec> = {}): string {
    const { id } = this.run((tx) => createService(tx, aSpec('web', replicas, changes), this));
    this.pass(5_000);
    return id;
  }

  upgrade(id: string): void {
    this.run((tx) => {
      const { spec } = tx.get('service', id)!;
      const task = { ...spec.task, container: { ...spec.task.container, image: 'good:2' } };
      updateService(tx, { service: id, spec: { ...spec, task } });
    });
    this.pass(200_000);
  }

  serving(id: string): string[] {
    return this.running(id)
      .map(({ nodeId, spec }) => `${nodeId ?? ''} ${spec.container.image}`)
      .sort();
  }

  pending(id: string): Task[] {
    return this.tasks(id).filter(({ status }) => status.state === 'pending');
  }
}

test('new tasks avoid a node under disk pressure', () => {
  const cluster = new Cluster();
  cluster.setPressure(true);
  const id = cluster.deploy(4);
  expect(cluster.serving(id)).toEqual(['n2 good:1', 'n2 good:1', 'n3 good:1', 'n3 good:1']);
});

test.each<[string, Partial<ServiceSpec>]>([
  ['a constraint', { task: ON_N1 }],
  ['a volume', { task: WITH_VOLUME }],
  ['a global service', { mode: { type: 'global' } }],
])(
  'a new task that needs the node because of %s reports disk pressure, and starts when space is freed',
  (_, changes) => {
    const cluster = new Cluster();
    cluster.setPressure(true);
    const id = cluster.deploy(1, changes);
    expect(cluster.pending(id).map(({ status }) => status.reason)).toEqual([REASON]);
    cluster.setPressure(false);
    cluster.pass(5_000);
    expect(cluster.serving(id)).toContain('n1 good:1');
  },
);

test.each<[string, Partial<ServiceSpec>]>([
  ['a host port', { task: ON_N1, ...HOST_PORT }],
  ['a volume', { task: WITH_VOLUME }],
  ['a global service', { mode: { type: 'global' } }],
  ['start-first', { task: ON_N1, update: { order: 'start-first' } }],
])('an update keeps the running task until its replacement has a node: %s', (name, changes) => {
  const cluster = new Cluster();
  const id = cluster.deploy(1, changes);
  cluster.setPressure(true);
  cluster.upgrade(id);
  const [onFullDisk, ...others] = cluster.serving(id);
  expect(onFullDisk).toBe('n1 good:1');
  expect(others.filter((each) => each.endsWith('good:1'))).toEqual([]);
  expect(cluster.pending(id)).toHaveLength(1);
  let most = 0;
  cluster.check = () => {
    const copies = cluster
      .tasks(id)
      .filter(({ nodeId, status }) => nodeId === 'n1' && status.state === 'running');
    most = Math.max(most, copies.length);
  };
  cluster.setPressure(false);
  cluster.pass(60_000);
  expect(cluster.serving(id)[0]).toBe('n1 good:2');
  expect(most).toBe(name === 'start-first' ? 2 : 1);
  expect(cluster.store.view().get('service', id)?.updateStatus?.state).toBe('completed');
});

test('an update moves the tasks that can run elsewhere', () => {
  const cluster = new Cluster();
  const id = cluster.deploy(3);
  cluster.setPressure(true);
  cluster.upgrade(id);
  expect(cluster.serving(id).map((each) => /^n[23] good:2$/.test(each))).toEqual([true, true, true]);
});

test('a rollback of an update that waits for disk space keeps the running task', () => {
  const cluster = new Cluster();
  const id = cluster.deploy(1, { task: ON_N1 });
  const before = cluster.running(id).map((task) => task.id);
  cluster.setPressure(true);
  cluster.upgrade(id);
  cluster.run((tx) => rollbackService(tx, { service: id }));
  cluster.pass(60_000);
  expect(cluster.running(id).map((task) => task.id)).toEqual(before);
  expect(cluster.pending(id).filter(({ desiredState }) => desiredState !== 'shutdown')).toEqual([]);
});

test.each<[string, Partial<ServiceSpec>, number]>([
  ['a constraint', { task: ON_N1 }, 1],
  ['a volume', { task: WITH_VOLUME }, 1],
  ['a global service', { mode: { type: 'global' } }, 1],
  ['nothing', {}, 0],
])('a task that crashes restarts on the node only if it is bound there: %s', (_, changes, count) => {
  const cluster = new Cluster();
  const id = cluster.deploy(changes.task === undefined ? 3 : 1, changes);
  const { length } = cluster.running(id);
  cluster.setPressure(true);
  const task = cluster.running(id).find(({ nodeId }) => nodeId === 'n1')!;
  cluster.run((tx) => tx.setTaskStatus(task.id, { state: 'failed', atMs: tx.nowMs, message: '' }));
  cluster.pass(30_000);
  expect(cluster.running(id)).toHaveLength(length);
  expect(cluster.serving(id).filter((each) => each.startsWith('n1'))).toHaveLength(count);
});
