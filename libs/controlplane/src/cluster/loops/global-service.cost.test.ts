import type { ServiceSpec } from '@skep/model';
import { restartService } from '@skep/orchestrator/features/services/service';
import { countReads } from '@skep/store/testing';
import { expect, test } from 'vitest';

import { deploy, setUp } from './testing/cluster-helpers.ts';
import { aSpec, type MiniCluster } from './testing/mini-cluster.ts';

const PORT = { protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' } as const;
const SPEC: ServiceSpec = aSpec('agent', 0, { mode: { type: 'global' }, endpoint: { ports: [PORT] } });

/** Counts the reads of an operation on a global service, until it runs on all nodes without the tasks that it returns. */
async function readsOf(nodeCount: number, operate: (cluster: MiniCluster) => string[]): Promise<number> {
  const cluster = setUp(nodeCount);
  const id = deploy(cluster, SPEC);
  cluster.run((tx) => tx.patch('cluster', tx.cluster()!.id, { portReadiness: true }));
  cluster.pass(20_000);
  for (const task of cluster.tasks(id)) {
    cluster.run((tx) => tx.setTaskStatus(task.id, { ...task.status, ports: { listening: [] } }));
  }
  let replaced: string[] = [];
  const { total } = await countReads(() => {
    replaced = operate(cluster);
    cluster.pass(30_000);
  });
  expect(cluster.running(id).filter((task) => !replaced.includes(task.id))).toHaveLength(nodeCount);
  return total;
}

test('the restart of a task does not examine the other nodes', async () => {
  const fail = (cluster: MiniCluster): string[] => {
    const { id, status } = cluster.view.tasksByNode('n2')[0]!;
    cluster.run((tx) => tx.setTaskStatus(id, { ...status, state: 'failed' }));
    return [id];
  };
  expect(await readsOf(16, fail)).toBe(await readsOf(4, fail));
});

test('a rolling update takes linear work', async () => {
  const restart = (cluster: MiniCluster): string[] => {
    cluster.run((tx) => restartService(tx, { service: 'agent' }));
    return cluster.view.list('task').map(({ id }) => id);
  };
  expect(await readsOf(16, restart)).toBeLessThan(4.2 * (await readsOf(4, restart)));
});
