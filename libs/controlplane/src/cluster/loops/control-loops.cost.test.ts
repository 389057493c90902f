import { STACK_LABEL, START_AFTER_LABEL, type ServiceSpec } from '@skep/model';
import { NodeSet } from '@skep/orchestrator';
import { createNetwork, removeNetwork } from '@skep/orchestrator/features/networks/network';
import { createPayload, removePayload } from '@skep/orchestrator/features/payloads/payload';
import {
  createService,
  removeService,
  restartService,
  scaleService,
} from '@skep/orchestrator/features/services/service';
import { deployStack, removeStack } from '@skep/orchestrator/features/stacks/stack';
import { stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import type { WriteTx } from '@skep/store';
import { countReads, excessReads, type ReadCounts } from '@skep/store/testing';
import { describe, expect, test, vi } from 'vitest';

import { withAdmission } from '../../consensus/state/state-access.ts';
import { REBUILD_STEP } from './control-loops.ts';
import { setUp } from './testing/cluster-helpers.ts';
import { MiniCluster, aSpec } from './testing/mini-cluster.ts';

const SETTLE_MS = 20_000;
/** The periodic sweep of the nodes runs between the operations. */
const SWEEP_MS = 60_000;

function command(cluster: MiniCluster, fn: (tx: WriteTx) => unknown): void {
  cluster.run(withAdmission(fn));
}

/** Deploys a stack with a network, a secret, a volume, a dependency and a published port. */
function deploy(cluster: MiniCluster, name: string, port: number, image = 'good:1'): void {
  const labels = { [STACK_LABEL]: name };
  const networks = [{ target: `${name}_net` }];
  const file = { name: 'key', uid: '0', gid: '0', mode: 0o444 };
  const secrets = [{ secretId: '', secretName: `${name}_key`, file }];
  const mounts = [{ type: 'volume' as const, source: `${name}_data`, target: '/data' }];
  const services: ServiceSpec[] = [
    aSpec(`${name}_db`, 1, { labels, task: { container: { image, mounts, secrets }, networks } }),
    aSpec(`${name}_web`, 2, {
      labels: { ...labels, [START_AFTER_LABEL]: `${name}_db` },
      task: { container: { image }, networks },
      endpoint: { ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: port, publishMode: 'ingress' }] },
    }),
  ];
  const objects = {
    networks: [{ name: `${name}_net`, labels }],
    secrets: [{ spec: { name: `${name}_key`, labels }, data: new Uint8Array(1) }],
    configs: [],
  };
  command(cluster, (tx) =>
    deployStack(tx, { name, ...objects, services, deployedBy: 'ann', prune: true }, cluster),
  );
}

/** Returns a converged cluster whose nodes, projects, stacks, domains and largest service all grow with `size`. */
function clusterOf(size: number): MiniCluster {
  const cluster = new MiniCluster();
  for (let index = 0; index < size; index += 1) {
    const project = `p${String(index)}`;
    cluster.addNode(`n${String(index)}`);
    cluster.run((tx) => tx.create('project', { id: project, name: project, quota: { tasks: 100 } }));
    deploy(cluster, `${project}--app`, 8000 + index);
    const routed = aSpec(`site${String(index)}`, 1, { labels: { 'skep.domain': `${project}.example.com` } });
    command(cluster, (tx) => createService(tx, routed, cluster));
  }
  const big = aSpec('big', 10 * size, { labels: { [START_AFTER_LABEL]: 'site0' } });
  command(cluster, (tx) => createService(tx, big, cluster));
  cluster.pass(SWEEP_MS);
  expect(
    cluster.view.list('task').filter(({ status }) => status.state === 'running'),
    cluster.describe(),
  ).toHaveLength(14 * size);
  return cluster;
}

function failReplica(cluster: MiniCluster, slot: number): void {
  const [task] = cluster.view.tasksBySlot(cluster.view.byName('service', 'big')?.id ?? '', slot);
  cluster.run((tx) => tx.setTaskStatus(task?.id ?? '', { state: 'failed', atMs: tx.nowMs, message: '' }));
}

type Operation = (cluster: MiniCluster, size: number) => void;

const clusters = [2, 6].map((size) => ({ size, cluster: clusterOf(size) }));

/** Counts the reads of a command and of all passes that follow it, in both clusters. */
async function readsOf(operation: Operation): Promise<[ReadCounts, ReadCounts]> {
  const counts: ReadCounts[] = [];
  for (const { size, cluster } of clusters) {
    counts.push(
      await countReads(() => {
        operation(cluster, size);
        cluster.pass(SETTLE_MS);
      }),
    );
    cluster.pass(SWEEP_MS - SETTLE_MS);
  }
  return counts as [ReadCounts, ReadCounts];
}

describe('the work of the leader', () => {
  test.each<[string, Operation, string[]?]>([
    [
      'one more replica',
      (cluster, size) =>
        command(cluster, (tx) => scaleService(tx, { service: 'big', replicas: 10 * size + 1 })),
    ],
    ['a restart of a replica', (cluster, size) => failReplica(cluster, 10 * size + 1)],
    ['a new service', (cluster) => command(cluster, (tx) => createService(tx, aSpec('p0--new', 2), cluster))],
    ['a service removal', (cluster) => command(cluster, (tx) => removeService(tx, 'p0--new'))],
    [
      'an update of a service with a domain',
      (cluster) => command(cluster, (tx) => restartService(tx, { service: 'site1' })),
    ],
    // Each node can reserve ports.
    ['an update of a stack', (cluster) => deploy(cluster, 'p0--app', 8000, 'good:2'), ['list node']],
    ['a stop of a stack', (cluster) => command(cluster, (tx) => stopStack(tx, 'p1--app', 'ann'))],
    ['a removal of a stack', (cluster) => command(cluster, (tx) => removeStack(tx, 'p1--app'))],
    [
      'a new secret',
      (cluster) =>
        command(cluster, (tx) =>
          createPayload(tx, 'secret', { spec: { name: 'key' }, data: new Uint8Array(1) }, cluster),
        ),
    ],
    ['a secret removal', (cluster) => command(cluster, (tx) => removePayload(tx, 'secret', 'key'))],
  ])('for %s does not depend on the size of the cluster', async (_name, operation, scans = []) => {
    const [small, large] = await readsOf(operation);
    expect(small.total).toBeGreaterThan(0);
    expect(excessReads(small, large).filter((line) => !scans.some((scan) => line.startsWith(scan)))).toEqual(
      [],
    );
    expect(large.total).toBeLessThan(1.1 * small.total);
  });

  test.each<[string, Operation]>([
    ['a new network', (cluster) => command(cluster, (tx) => createNetwork(tx, { name: 'net' }, cluster))],
    ['a network removal', (cluster) => command(cluster, (tx) => removeNetwork(tx, 'net'))],
    [
      'a rolling update of the largest service',
      (cluster) => command(cluster, (tx) => restartService(tx, { service: 'big' })),
    ],
    ['a drain', (cluster) => cluster.patchNode('n1', { availability: 'drain' })],
    [
      'an election',
      ({ loops }) => {
        loops.stop();
        loops.start();
      },
    ],
  ])('for %s is at most linear', async (_name, operation) => {
    const [small, large] = await readsOf(operation);
    expect(large.total).toBeLessThan(3.3 * small.total);
  });
});

test('with a per-node limit, the restart of a replica does not examine the others', async () => {
  const readsWith = async (replicas: number): Promise<number> => {
    const cluster = setUp(replicas);
    const task = { container: { image: 'good:1' }, placement: { maxReplicasPerNode: 1 } };
    const { id } = cluster.run((tx) => createService(tx, aSpec('big', replicas, { task }), cluster));
    cluster.pass(SETTLE_MS);
    const { total } = await countReads(() => {
      failReplica(cluster, 2);
      cluster.pass(SETTLE_MS);
    });
    expect(cluster.running(id)).toHaveLength(replicas);
    return total;
  };
  expect(await readsWith(16)).toBe(await readsWith(4));
});

test('a new leader reads many tasks in steps, and runs no pass until it has read all', () => {
  const cluster = new MiniCluster();
  const replicas = REBUILD_STEP + 100;
  const runningOn = (id: string) =>
    cluster.view.tasksByNode(id).filter(({ status }) => status.state === 'running');
  cluster.addNode('n0');
  command(cluster, (tx) => createService(tx, aSpec('big', replicas), cluster));
  cluster.until(() => runningOn('n0').length === replicas);
  const last = aSpec('last', 1);
  const exclusive = {
    ports: [{ protocol: 'tcp', targetPort: 80, publishedPort: 80, publishMode: 'host' } as const],
  };
  command(cluster, (tx) => createService(tx, { ...last, endpoint: exclusive }, cluster));
  cluster.pass(SETTLE_MS);

  cluster.loops.stop();
  const syncTask = vi.spyOn(NodeSet.prototype, 'syncTask');
  cluster.loops.start();
  expect(syncTask).toHaveBeenCalledTimes(REBUILD_STEP);
  syncTask.mockRestore();
  // Only the task that is read last shows that the port is in use.
  command(cluster, (tx) => scaleService(tx, { service: 'last', replicas: 2 }));
  cluster.pass(SETTLE_MS);
  expect(runningOn('n0')).toHaveLength(replicas + 1);
  expect(cluster.view.tasksByNode('').map(({ status }) => status.state)).toEqual(['pending']);
});
