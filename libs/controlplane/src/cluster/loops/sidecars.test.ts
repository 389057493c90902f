import { type ServiceSpec, type TaskSpec } from '@skep/model';
import {
  createService,
  removeService,
  restartService,
  scaleService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { deploy, nodesOf } from './testing/cluster-helpers.ts';
import { MiniCluster, aSpec } from './testing/mini-cluster.ts';

const container = { image: 'good:1' };
const VPN = { service: 'vpn' };
const cpus = (count: number) => ({ resources: { reservations: { nanoCpus: count * 1e9 } } });
const on = (node: string) => ({ placement: { constraints: [`node.id==${node}`] } });
const sidecar = (task: Partial<TaskSpec> = {}, name = 'app'): ServiceSpec =>
  aSpec(name, 1, { task: { container, networks: [{ target: 'service:vpn' }], ...task } });

/** Deploys a target and its sidecar on three nodes with four CPUs each. */
function start(target = aSpec('vpn', 2), task: Partial<TaskSpec> = {}, { createMax = 100 } = {}) {
  const cluster = new MiniCluster(1, { createMax });
  for (const id of ['n1', 'n2', 'n3']) {
    cluster.addNode(id);
  }
  const [vpn = '', app = ''] = cluster.run((tx) =>
    [target, { ...sidecar(task), mode: target.mode }].map((spec) => createService(tx, spec, cluster).id),
  );
  const ids = (id: string): string[] => cluster.running(id).map((each) => each.id);
  const reasons = (id: string) => cluster.tasks(id).map(({ status }) => status.reason?.code);
  const expectPairs = (count: number): void => {
    cluster.pass(60_000);
    const pairs = cluster.running(app).map(({ targetTaskId, nodeId }) => [targetTaskId, nodeId].join());
    expect(pairs.sort(), cluster.describe()).toEqual(
      cluster
        .running(vpn)
        .map(({ id, nodeId }) => [id, nodeId].join())
        .sort(),
    );
    expect(pairs, cluster.describe()).toHaveLength(count);
  };
  cluster.pass(60_000);
  return { cluster, vpn, app, ids, reasons, expectPairs };
}

test('a sidecar follows the scale of its target, also over several passes', () => {
  const { cluster, app, expectPairs } = start(undefined, on('n3'), { createMax: 2 });
  for (const replicas of [7, 1, 0, 2]) {
    cluster.run((tx) => scaleService(tx, { ...VPN, replicas }));
    expectPairs(replicas);
    expect(cluster.store.view().get('service', app)?.spec.mode).toMatchObject({ replicas });
  }
  expect(() => cluster.run((tx) => scaleService(tx, { service: app, replicas: 5 }))).toThrow(
    'scale vpn instead',
  );
});

test.each(['start-first', 'stop-first'] as const)(
  'a %s update of a global target replaces its sidecars',
  (order) => {
    const { cluster, vpn, app, expectPairs } = start(
      aSpec('vpn', 0, { mode: { type: 'global' }, update: { order } }),
      { restart: { condition: 'none' } },
    );
    cluster.run((tx) => restartService(tx, VPN));
    expectPairs(3);
    expect(cluster.running(vpn).map(({ awaitedSidecars }) => awaitedSidecars)).toEqual([[app], [app], [app]]);
  },
);

test('reservations add up, and a stop-first update reuses them', () => {
  const { cluster, vpn, app, reasons, expectPairs } = start(
    aSpec('vpn', 3, { task: { container, ...cpus(1) } }),
    cpus(3),
  );
  for (const service of [vpn, app]) {
    cluster.run((tx) => restartService(tx, { service }));
    expectPairs(3);
    expect(cluster.store.view().get('service', service)?.updateStatus?.state).toBe('completed');
  }
  cluster.run((tx) => scaleService(tx, { ...VPN, replicas: 4 }));
  expectPairs(3);
  expect([reasons(vpn)[3], reasons(app)[3]]).toEqual(['sched.resources', 'sched.target']);
});

test('the volume of a sidecar binds its target, and prevents an overlap', () => {
  const mounts = [{ type: 'volume', source: 'data', target: '/data' } as const];
  const { cluster, vpn, app, reasons, expectPairs } = start(
    aSpec('vpn', 1, { update: { order: 'start-first' } }),
    { container: { ...container, mounts } },
  );
  const [node = ''] = nodesOf(cluster, app);
  cluster.check = () =>
    expect(
      cluster.store
        .view()
        .tasksByService(app)
        .filter(({ status }) => status.state === 'running').length,
    ).toBeLessThan(2);
  cluster.run((tx) => restartService(tx, VPN));
  expectPairs(1);
  expect(nodesOf(cluster, vpn)).toEqual([node]);
  cluster.patchNode(node, { availability: 'drain' });
  expectPairs(0);
  expect(reasons(vpn)).toEqual(['sched.sidecar']);
});

test('a sidecar that does not suit the node leaves the target running until a restart', () => {
  const { cluster, vpn, ids, reasons, expectPairs } = start(aSpec('vpn', 1));
  const before = ids(vpn);
  const other = nodesOf(cluster, vpn).includes('n1') ? 'n2' : 'n1';
  const late = deploy(cluster, sidecar(on(other), 'late'));
  expectPairs(1);
  expect([ids(vpn), reasons(late)]).toEqual([before, ['sched.colocation']]);
  cluster.run((tx) => restartService(tx, VPN));
  expectPairs(1);
  expect(nodesOf(cluster, late)).toEqual([other]);
});

test('new constraints on both services move them', () => {
  const target = (node: string) => aSpec('vpn', 2, { task: { container, ...on(node) } });
  const { cluster, app, expectPairs } = start(target('n1'), on('n1'));
  cluster.run((tx) =>
    [sidecar(on('n2')), target('n2')].map((spec) =>
      updateService(tx, { service: spec.name, spec, origin: 'stack-deploy' }),
    ),
  );
  expectPairs(2);
  expect(nodesOf(cluster, app)).toEqual(['n2', 'n2']);
});

test('both leave a node that no longer matches the constraints of the sidecar', () => {
  const { cluster, app, expectPairs } = start(aSpec('vpn', 3), {
    placement: { constraints: ['node.labels.a!=b'] },
  });
  cluster.patchNode('n1', { labels: { a: 'b' } });
  expectPairs(3);
  expect(nodesOf(cluster, app)).not.toContain('n1');
});

test('both stay on a node that no longer matches the constraints of the sidecar, if no other one does', () => {
  const { cluster, vpn, app, ids } = start(aSpec('vpn', 1), {
    placement: { constraints: ['node.labels.a!=b'] },
  });
  const before = [ids(vpn), ids(app)];
  cluster.view.list('node').forEach(({ id }) => cluster.patchNode(id, { labels: { a: 'b' } }));
  cluster.pass(600_000);
  expect([vpn, app].map((id) => cluster.running(id).map((task) => task.id))).toEqual(before);
});

test('a failed release of a sidecar returns to its last good revision, also on a paused node', () => {
  const { cluster, vpn, app, ids, expectPairs } = start(aSpec('vpn', 1));
  const before = ids(vpn);
  cluster.patchNode(nodesOf(cluster, vpn)[0]!, { availability: 'pause' });
  cluster.images.set('bad', { endsAs: 'failed' });
  cluster.run((tx) => updateService(tx, { service: app, spec: withImage(sidecar(), 'bad') }));
  expectPairs(1);
  expect(cluster.store.view().get('service', app)?.updateStatus?.state).toBe('paused');
  expect(ids(vpn)).toEqual(before);
});

test('a sidecar fails over and is adopted with its target', () => {
  const { cluster, app, ids, expectPairs } = start(aSpec('vpn', 1));
  const [before, [node = '']] = [ids(app), nodesOf(cluster, app)];
  cluster.killNode(node);
  cluster.until(() => nodesOf(cluster, app).some((each) => each !== node));
  cluster.reviveNode(node);
  expectPairs(1);
  expect(ids(app)).toEqual(before);
});

test('a sidecar waits for a removed target', () => {
  const { cluster, app, expectPairs } = start();
  cluster.run((tx) => removeService(tx, 'vpn'));
  expectPairs(0);
  expect(cluster.store.view().get('service', app)?.waitingFor).toEqual({ service: 'vpn' });
  deploy(cluster, aSpec('vpn', 3));
  cluster.until(() => cluster.running(app).length === 3);
});

test.each([
  [sidecar({ networks: [{ target: 'service:other' }] }, 'new'), 'does not exist'],
  [sidecar({ networks: [{ target: 'service:app' }] }, 'new'), 'a sidecar too'],
  [{ ...sidecar({}, 'new'), labels: { 'com.docker.stack.namespace': 'other' } }, 'same stack'],
  [aSpec('app', 2), 'cannot leave the network of service vpn'],
  [aSpec('vpn', 2, { task: { container, networks: [{ target: 'host' }] } }), 'host network'],
  [aSpec('vpn', 2, { labels: { 'skep.after': 'app:started' } }), 'depends on the sidecar'],
])('rejects invalid relation %#', (spec, message) => {
  const { cluster } = start();
  expect(() =>
    spec.name === 'new'
      ? deploy(cluster, spec)
      : cluster.run((tx) => updateService(tx, { service: spec.name, spec })),
  ).toThrow(message);
});
