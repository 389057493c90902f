import type { Service, Task } from '@skep/model';
import { expect, test } from 'vitest';

import { createService } from '../../features/services/service.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';
import { fitsOf, hasLocalData } from './fit.ts';

interface Waiting {
  readonly cluster: FakeCluster;
  readonly service: Service;
  readonly task: Task;
}

/** A service that ran on n1 until that node went down. */
function afterNodeLoss(options: { failover: boolean; isPinned: boolean; type?: 'volume' | 'bind' }): Waiting {
  const { failover, isPinned, type = 'volume' } = options;
  const cluster = new FakeCluster();
  cluster.run((tx) => tx.patch('cluster', 'cluster', { volumeFailover: failover }));
  cluster.addNode('n1');
  const mounts = [{ type, source: type === 'volume' ? 'data' : '/etc/ssl', target: '/data' }];
  const placement = { constraints: isPinned ? ['node.hostname == host-n1'] : [] };
  const task = { container: { image: 'db', mounts }, placement };
  const service = cluster.run((tx) =>
    createService(tx, { name: 'db', mode: { type: 'replicated', replicas: 1 }, task }, cluster),
  );
  cluster.settle();
  cluster.addNode('n2');
  cluster.run((tx) => tx.patch('node', 'n1', { status: { state: 'down', addr: '' } }));
  cluster.settle();
  const pending = cluster.view.list('task').find(({ status }) => status.state === 'pending');
  if (pending === undefined) {
    throw new Error('no task is pending');
  }
  return { cluster, service, task: pending };
}

test.each([
  { failover: false, isPinned: false },
  { failover: true, isPinned: true },
])('reports the volume as the reason, and no other node fits: %j', (options) => {
  const { cluster, service, task } = afterNodeLoss(options);
  expect(task.status.reason).toEqual({
    code: 'sched.volumeNodeDown',
    params: { volume: 'data', node: 'host-n1' },
  });
  expect(hasLocalData(cluster.view, service, task)).toBe(true);
  expect(fitsOf(cluster.view, service, task).find(({ nodeId }) => nodeId === 'n2')?.lacks).toContainEqual({
    code: 'sched.volumeElsewhere',
    params: { volume: 'data', nodes: 'host-n1' },
  });
});

test("reports the scheduler's reason for a task without local data", () => {
  const { cluster, service, task } = afterNodeLoss({ failover: true, isPinned: true, type: 'bind' });
  expect(task.status.reason?.code).toBe('sched.constraint');
  expect(hasLocalData(cluster.view, service, task)).toBe(false);
});
