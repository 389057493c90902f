import type { Mount, ObservedVolume, ServiceSpec } from '@skep/model';
import { describe, expect, test } from 'vitest';

import { updateCluster } from '../../admin/cluster/cluster.ts';
import { removeNode } from '../../admin/nodes/node.ts';
import { rolloutPolicy } from '../../core/tasks/rollout-policy.ts';
import {
  createService,
  removeService,
  restartService,
  scaleService,
  updateService,
} from '../../features/services/service.ts';
import { forgetVolume, useVolume } from '../../features/volumes/volume.ts';
import { VolumeCluster, mount, withMounts } from '../../testing/volume-cluster.ts';
import { RESERVATION_MS, recordDirectory, unsearchedDirectories } from '../bindings/inventory.ts';
import { restoreBindings } from '../copies/restore-bindings.ts';

const STACK = { 'com.docker.stack.namespace': 'shop' };
const db = (changes: Partial<ServiceSpec> = {}) => withMounts('db', [mount('data')], changes);
const replicas = (count: number) => ({ mode: { type: 'replicated', replicas: count } }) as const;

describe('a slot returns to its volume', () => {
  test('after restarts, scaling to zero, and removal of the service', () => {
    const cluster = new VolumeCluster();
    cluster.deploy(db());
    const [home] = cluster.nodesOf('db');
    // The scheduler would prefer any other node.
    cluster.deploy(withMounts('load', [], replicas(5), [`node.id == ${home}`]));
    const changes = [
      () => cluster.run((tx) => restartService(tx, { service: 'db' })),
      () => {
        cluster.change((tx) => scaleService(tx, { service: 'db', replicas: 0 }));
        cluster.run((tx) => scaleService(tx, { service: 'db', replicas: 1 }));
      },
      () => {
        cluster.change((tx) => removeService(tx, 'db'));
        cluster.run((tx) => createService(tx, db(), cluster));
      },
    ];
    for (const change of changes) {
      change();
      cluster.settle();
      expect(cluster.nodesOf('db')).toEqual([home]);
    }
  });

  test.each([
    ['drain', 'sched.volumeNodeDrained'],
    ['down', 'sched.volumeNodeDown'],
  ] as const)('and waits while the node is in state %s', (state, code) => {
    const cluster = new VolumeCluster();
    cluster.deploy(db());
    const [home] = cluster.nodesOf('db');
    cluster.setNode(home!, state);
    expect(cluster.reasonOf('db')).toEqual({ code, params: { volume: 'data', node: `host-${home}` } });
    cluster.setNode(home!, 'ready');
    expect(cluster.nodesOf('db')).toEqual([home]);
  });

  test('and waits for a removed node until the volume is forgotten', () => {
    const cluster = new VolumeCluster();
    cluster.deploy(db());
    const [home] = cluster.nodesOf('db');
    cluster.setNode(home!, 'down');
    cluster.change((tx) => removeNode(tx, { node: home! }));
    expect(cluster.reasonOf('db')?.code).toBe('sched.volumeNodeRemoved');
    cluster.change((tx) => forgetVolume(tx, { volume: 'data', node: `host-${home}`, force: true }));
    expect(cluster.nodesOf('db')).toHaveLength(1);
  });

  test('and does not follow a constraint to a node without it', () => {
    const cluster = new VolumeCluster();
    cluster.deploy(withMounts('db', [mount('data')], {}, ['node.id == a']));
    const spec = withMounts('db', [mount('data')], {}, ['node.id == b']);
    cluster.change((tx) => updateService(tx, { service: 'db', spec }));
    expect(cluster.nodesOf('db')).toEqual(['a']);
    expect(cluster.view.list('task').find(({ nodeId }) => nodeId === undefined)?.status.reason).toEqual({
      code: 'sched.volumeNodeUnfit',
      params: { volume: 'data', node: 'host-a', cause: 'scheduling constraints not satisfied' },
    });
  });

  test('when its host rejoins under a new node ID', () => {
    const cluster = new VolumeCluster();
    cluster.report('a', { data: { copyId: 'disk' } });
    cluster.deploy(db());
    cluster.setNode('a', 'down');
    cluster.addNode('d');
    cluster.report('d', { data: { copyId: 'disk' } });
    cluster.settle();
    expect(cluster.nodesOf('db')).toEqual(['d']);
  });

  test.each(['data', 'data-{{.Task.Slot}}', 'data-{{.Node.Hostname}}'])(
    'for each replica with %s',
    (name) => {
      const cluster = new VolumeCluster();
      cluster.deploy(withMounts('db', [mount(name)], replicas(3)));
      const before = cluster.nodesOf('db');
      expect(new Set(before).size).toBe(3);
      cluster.deploy(withMounts('load', [], replicas(5), [`node.id == ${before[1]}`]));
      cluster.change((tx) => scaleService(tx, { service: 'db', replicas: 1 }));
      cluster.change((tx) => scaleService(tx, { service: 'db', replicas: 3 }));
      cluster.change((tx) => restartService(tx, { service: 'db' }));
      expect(cluster.nodesOf('db')).toEqual(before);
    },
  );
});

describe('a volume that exists before its service', () => {
  test('determines the node of the first task', () => {
    const cluster = new VolumeCluster();
    cluster.report('a', { data: { hasData: false } });
    cluster.report('c', { data: {} });
    cluster.deploy(db());
    expect(cluster.nodesOf('db')).toEqual(['c']);
  });

  test('on several nodes makes the task wait until a user chooses', () => {
    const cluster = new VolumeCluster();
    cluster.report('a', { data: {} });
    cluster.report('c', { data: {} });
    cluster.deploy(db());
    expect(cluster.reasonOf('db')).toEqual({
      code: 'sched.volumeAmbiguous',
      params: { volume: 'data', nodes: 'host-a, host-c' },
    });
    expect(cluster.errorOf((tx) => useVolume(tx, { volume: 'data', node: 'b' }))).toContain('--empty');
    cluster.change((tx) => useVolume(tx, { volume: 'data', node: 'c' }));
    expect(cluster.nodesOf('db')).toEqual(['c']);
    cluster.change((tx) => useVolume(tx, { volume: 'data', node: 'a' }));
    expect(cluster.nodesOf('db')).toEqual(['a']);
    expect(cluster.view.get('volume', 'c/data')?.stale?.reason).toBe('replaced');
  });

  test('is required when it is external', () => {
    const cluster = new VolumeCluster();
    cluster.deploy(withMounts('db', [mount('data', { volume: {} })], { labels: STACK }));
    expect(cluster.reasonOf('db')?.code).toBe('sched.volumeMissing');
    cluster.report('b', { data: { hasData: false } });
    cluster.settle();
    expect(cluster.nodesOf('db')).toEqual(['b']);
  });

  test('with network options limits the task to the nodes that have them', () => {
    const cluster = new VolumeCluster();
    const network: Partial<ObservedVolume> = { storage: 'network' };
    cluster.report('b', { data: network });
    cluster.report('c', { data: network });
    cluster.deploy(db());
    cluster.setNode('b', 'drain');
    expect(cluster.nodesOf('db')).toEqual(['c']);
    cluster.setNode('c', 'drain');
    expect(cluster.nodesOf('db')).toEqual([]);
  });

  test('with network options is not replaced by a local volume for a global service', () => {
    const cluster = new VolumeCluster();
    const network: Partial<ObservedVolume> = { storage: 'network' };
    cluster.report('b', { data: network });
    cluster.report('c', { data: network });
    cluster.deploy(db({ mode: { type: 'global' } }));
    expect(cluster.nodesOf('db').toSorted()).toEqual(['b', 'c']);
    expect(cluster.tasksBySlot('db').get('a')?.status.reason).toEqual({
      code: 'sched.volumeNotShared',
      params: { volume: 'data', nodes: 'host-b, host-c' },
    });
    cluster.report('a', { data: network });
    cluster.settle();
    expect(cluster.nodesOf('db').toSorted()).toEqual(['a', 'b', 'c']);
  });
});

describe('services that share a volume', () => {
  test('run on one node that satisfies all of them, including transitively', () => {
    const cluster = new VolumeCluster();
    cluster.deploy(
      withMounts('web', [mount('media')], replicas(3)),
      withMounts('index', [mount('search')]),
      withMounts('worker', [mount('media', { readOnly: true }), mount('search')], {}, ['node.id != a']),
    );
    const nodes = ['web', 'index', 'worker'].flatMap((name) => cluster.nodesOf(name));
    expect(nodes).toHaveLength(5);
    expect(new Set(nodes).size).toBe(1);
  });

  test('run on one node after one of them was removed before it wrote to another copy', () => {
    const cluster = new VolumeCluster();
    cluster.deploy(withMounts('index', [mount('media')], {}, ['node.id == a']));
    cluster.report('a', { media: { hasData: false } });
    cluster.change((tx) => removeService(tx, 'index'));
    cluster.deploy(withMounts('web', [mount('media')], {}, ['node.id == b']));
    cluster.report('b', { media: {} });
    cluster.deploy(withMounts('index', [mount('media')]));
    expect(['web', 'index'].flatMap((name) => cluster.nodesOf(name))).toEqual(['b', 'b']);
  });

  test('wait when their volumes are on different nodes', () => {
    const cluster = new VolumeCluster();
    cluster.report('a', { one: {} });
    cluster.report('b', { two: {} });
    cluster.deploy(withMounts('db', [mount('one'), mount('two')]));
    expect(cluster.reasonOf('db')?.code).toBe('sched.volumeSplit');
  });

  test('include those with a data directory, once the nodes were searched for it', () => {
    const cluster = new VolumeCluster();
    const labels = { 'skep.data-directories': '/srv/data' };
    const bind = (source: string): Mount => ({ type: 'bind', source, target: '/data' });
    cluster.deploy(
      withMounts('db', [bind('/srv/data')], { labels }),
      withMounts('web', [bind('/srv/data/www')], { labels }),
    );
    expect(cluster.reasonOf('db')?.code).toBe('sched.volumeSearching');
    expect(unsearchedDirectories(cluster.view)).toEqual(['/srv/data']);
    const found = new Map([['c', { storage: 'local', copyId: 'x', hasData: true } as const]]);
    cluster.change((tx) => recordDirectory(tx, '/srv/data', found));
    expect([...cluster.nodesOf('db'), ...cluster.nodesOf('web')]).toEqual(['c', 'c']);
  });
});

test.each<[string, ServiceSpec]>([
  [
    'an NFS volume',
    withMounts('db', [mount('data', { volume: { driver: { name: 'local', options: { type: 'nfs' } } } })]),
  ],
  [
    'a disposable volume',
    withMounts('db', [mount('data', { volume: { labels: { 'skep.disposable': 'true' } } })]),
  ],
  ['a disposable service', db({ labels: { 'skep.disposable': '' } })],
  ['a volume for each task', withMounts('db', [mount('data-{{.Task.ID}}')])],
])('%s does not bind a task', (_name, spec) => {
  const cluster = new VolumeCluster();
  cluster.deploy(spec);
  const [first] = cluster.nodesOf('db');
  cluster.setNode(first!, 'drain');
  expect(cluster.nodesOf('db')).toHaveLength(1);
  expect(cluster.view.count('volume')).toBe(0);
});

describe('a cluster with volume failover', () => {
  test('binds tasks where they run, and fails over until the setting is changed', () => {
    const cluster = new VolumeCluster({ volumeFailover: true });
    cluster.deploy(db());
    const [first] = cluster.nodesOf('db');
    cluster.run((tx) => tx.remove('volume', `${first}/data`));
    cluster.run((tx) => restoreBindings(tx, [first!]));
    cluster.change((tx) => restartService(tx, { service: 'db' }));
    expect(cluster.nodesOf('db')).toEqual([first]);

    cluster.setNode(first!, 'down');
    const [second] = cluster.nodesOf('db');
    expect(second).toBeDefined();
    expect(cluster.events()).toContain('volume.failover');

    cluster.run((tx) => updateCluster(tx, { spec: tx.cluster()!.spec, volumeFailover: false }));
    cluster.setNode(second!, 'down');
    expect(cluster.nodesOf('db')).toEqual([]);
  });
});

test('removes a binding when the node reports no volume and no task needs it', () => {
  const cluster = new VolumeCluster();
  cluster.deploy(db());
  const [home] = cluster.nodesOf('db');
  cluster.nowMs += RESERVATION_MS;
  cluster.report(home!, {});
  expect(cluster.view.count('volume')).toBe(1);
  cluster.change((tx) => scaleService(tx, { service: 'db', replicas: 0 }));
  cluster.report(home!, {});
  expect(cluster.view.count('volume')).toBe(0);
});

test('start-first becomes stop-first for a writable volume, unless the service allows concurrent writes', () => {
  const cluster = new VolumeCluster();
  const update = { order: 'start-first' } as const;
  const orderOf = (spec: ServiceSpec) =>
    rolloutPolicy(cluster.run((tx) => createService(tx, spec, cluster))).order;
  expect(orderOf(db({ update }))).toBe('stop-first');
  expect(orderOf(withMounts('reader', [mount('data', { readOnly: true })], { update }))).toBe('start-first');
  const labels = { 'skep.concurrent-writes': 'true' };
  expect(orderOf(withMounts('web', [mount('data')], { update, labels }))).toBe('start-first');
});
