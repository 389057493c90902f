import { DEFAULT_CLUSTER_SETTINGS, type ServiceSpec } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { aSpec } from '../../testing/test-store.ts';
import { VolumeCluster, mount } from '../../testing/volume-cluster.ts';
import { restartService, scaleService, updateService } from './service.ts';

const NFS = { driver: { name: 'local', options: { type: 'nfs', o: 'addr=nas.test', device: ':/data' } } };
const NODE_BYTES = 8 * 1024 ** 3;

/** Deploys with the unsafe value of each setting, and then applies the defaults. */
function afterDefaults(spec: ServiceSpec): { cluster: VolumeCluster; before: string[] } {
  const cluster = new VolumeCluster({ volumeFailover: true });
  cluster.configure({
    systemReserved: { nanoCpus: 0, memoryBytes: 0 },
    pinDigests: false,
    portReadiness: false,
    startFirst: false,
    failover: { networkVolumes: true },
    logDriver: { name: 'json-file' },
  });
  cluster.deploy(spec);
  const before = runningIds(cluster);
  cluster.configure({ ...DEFAULT_CLUSTER_SETTINGS, failover: undefined });
  cluster.settle();
  return { cluster, before };
}

const runningIds = ({ view }: VolumeCluster): string[] =>
  view
    .list('task')
    .filter(({ status, desiredState }) => status.state === 'running' && desiredState === 'running')
    .map(({ id }) => id);

function crashAll(cluster: VolumeCluster): void {
  const ids = runningIds(cluster);
  cluster.change((tx) =>
    ids.forEach((id) => tx.setTaskStatus(id, { state: 'failed', atMs: tx.nowMs, message: '' })),
  );
}

/** Three tasks that reserve all memory of their nodes. */
function filling(
  mounts: ServiceSpec['task']['container']['mounts'],
  changes: Partial<ServiceSpec> = {},
): ServiceSpec {
  const task = {
    container: { image: 'sample', ...(mounts && { mounts }) },
    resources: { reservations: { memoryBytes: NODE_BYTES } },
  };
  return aSpec('app', { mode: { type: 'replicated', replicas: 3 }, task, ...changes });
}

describe.each([
  ['a replicated service', filling(undefined)],
  ['a global service', filling(undefined, { mode: { type: 'global' } })],
  ['a service with a domain', filling(undefined, { labels: { 'skep.domain': 'app.test' } })],
  ['a service with local volumes', filling([mount('data')])],
  ['a service with network volumes', filling([mount('data{{.Task.Slot}}', { volume: NFS })])],
])('when the safe settings are enabled on full nodes, %s', (_title, spec) => {
  test('keeps its tasks', () => {
    const { cluster, before } = afterDefaults(spec);
    expect(before).toHaveLength(3);
    expect(runningIds(cluster)).toEqual(before);
    expect(cluster.view.count('task')).toBe(3);
  });

  test('restarts a crashed task on its node', () => {
    const { cluster } = afterDefaults(spec);
    const nodes = cluster.nodesOf('app').sort();
    crashAll(cluster);
    expect(cluster.nodesOf('app').sort()).toEqual(nodes);
  });

  test('can be updated', () => {
    const { cluster, before } = afterDefaults(spec);
    cluster.change((tx) => restartService(tx, { service: 'app' }));
    expect(runningIds(cluster).filter((id) => !before.includes(id))).toHaveLength(3);
  });
});

test('neither a new slot nor a larger reservation can use the system reservation', () => {
  const reserving = (memoryBytes: number, replicas: number): ServiceSpec =>
    aSpec('app', {
      mode: { type: 'replicated', replicas },
      task: { container: { image: 'sample' }, resources: { reservations: { memoryBytes } } },
    });
  const { cluster, before } = afterDefaults(reserving(NODE_BYTES - 1, 1));
  cluster.change((tx) => scaleService(tx, { service: 'app', replicas: 2 }));
  expect(cluster.tasksBySlot('app').get('2')?.status.reason?.code).toBe('sched.resources');
  cluster.change((tx) => updateService(tx, { service: 'app', spec: reserving(NODE_BYTES, 1) }));
  expect(runningIds(cluster)).toEqual(before);
});
