import type { ServiceSpec } from '@skep/model';
import { promoteUpdate } from '@skep/orchestrator/features/canary/staged-update';
import {
  rollbackService,
  scaleService,
  updateService,
  withImage,
} from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { createProxyFeed } from '../../cluster/dispatcher/nodes/proxy-feed.ts';
import { RouteTrafficCache } from '../../cluster/dispatcher/nodes/route-traffic.ts';
import { deploy, setUp } from '../../cluster/loops/testing/cluster-helpers.ts';
import { aSpec } from '../../cluster/loops/testing/mini-cluster.ts';
import { ControllerLoop } from '../../consensus/leadership/controller.ts';
import { CanaryController } from './canary-controller.ts';

const MINUTE = 60_000;
const LABELS = { 'skep.domain': 'web.example', 'skep.domain.port': '80', 'skep.update.deadline': '1m' };
const OLD = ['good:1', 'good:1'];
const NEW = ['good:2', 'good:2'];

/** Runs the control loops and the controller for two replicas of `good:1`, each on its own node. */
function start(strategy: 'canary' | 'blue-green', changes: Partial<ServiceSpec> = {}) {
  const cluster = setUp(2);
  const spec = aSpec('web', 2, { labels: { ...LABELS, 'skep.update.strategy': strategy }, ...changes });
  const id = deploy(cluster, spec);
  cluster.pass(MINUTE);
  const feed = createProxyFeed(new RouteTrafficCache());
  const ports = { ...cluster.ports, proxies: () => feed };
  new ControllerLoop(ports, (term) => new CanaryController(ports, term)).start();
  const release = (): void => {
    cluster.run((tx) => updateService(tx, { service: id, spec: withImage(spec, 'good:2') }));
  };
  return {
    cluster,
    feed,
    id,
    release,
    service: () => cluster.view.get('service', id)!,
    images: () =>
      cluster
        .running(id)
        .map((task) => task.spec.container.image)
        .sort(),
    switchOver: async (): Promise<void> => {
      release();
      cluster.run((tx) => promoteUpdate(tx, { service: id, by: 'alice' }));
      await cluster.passAsync(20_000);
    },
  };
}

test('a canary runs next to all old tasks, and errors remove only the canary', async () => {
  const { cluster, feed, id, release, service, images } = start('canary');
  const before = cluster.running(id).map((task) => task.id);
  release();
  await cluster.passAsync(20_000);
  expect([images(), service().stagedUpdate?.weight]).toEqual([[...OLD, 'good:2'], 10]);
  const live = { requests: 20, responses: 20, errors: 0, latency: [] };
  const { specVersion } = service();
  feed.emit({
    t: 'trials',
    services: [{ serviceId: id, specVersion, live, trial: { ...live, errors: 20 } }],
  });
  await cluster.passAsync(20_000);
  expect(cluster.running(id).map((task) => task.id)).toEqual(before);
  expect([service().updateStatus?.failure?.cause, service().stagedUpdate]).toEqual(['canary', undefined]);
});

test('a live task that is lost before the switch is replaced with the old revision', async () => {
  const { cluster, release, images } = start('blue-green');
  release();
  await cluster.passAsync(20_000);
  cluster.killNode('n1');
  await cluster.passAsync(20_000);
  expect(images()).toEqual([...OLD, ...NEW]);
});

test('the old tasks stay for the keep period', async () => {
  const { cluster, service, images, switchOver } = start('blue-green');
  await switchOver();
  await cluster.passAsync(9 * MINUTE);
  expect([images(), service().updateStatus?.state]).toEqual([[...OLD, ...NEW], 'completed']);
  await cluster.passAsync(MINUTE);
  expect([images(), service().stagedUpdate]).toEqual([NEW, undefined]);
});

test('a rollback finds the old tasks, also after a short absence of their node', async () => {
  const { cluster, id, switchOver } = start('blue-green');
  const before = cluster.running(id).map((task) => task.id);
  await switchOver();
  cluster.killNode('n1');
  await cluster.passAsync(10_000);
  cluster.reviveNode('n1');
  await cluster.passAsync(10_000);
  cluster.run((tx) => rollbackService(tx, { service: id }));
  await cluster.passAsync(1000);
  expect(cluster.running(id).map((task) => task.id)).toEqual(before);
});

test('a rollback keeps the new tasks while the node of an old one is down', async () => {
  const { cluster, id, service, switchOver } = start('blue-green');
  await switchOver();
  cluster.killNode('n1');
  await cluster.passAsync(10_000);
  cluster.run((tx) => rollbackService(tx, { service: id }));
  expect(service().stagedUpdate).toMatchObject({ weight: 100, liveVersion: 0 });
});

test('the deadline ends an update whose tasks do not start, also after a scale-up', async () => {
  const { cluster, id, release, service } = start('canary');
  ['n1', 'n2'].forEach((node) => cluster.silent.add(node));
  release();
  cluster.run((tx) => scaleService(tx, { service: id, replicas: 3 }));
  await cluster.passAsync(2 * MINUTE);
  expect(service().updateStatus?.failure?.cause).toBe('deadline');
});

test.each([
  ['keeps crashing', 'any'],
  ['exits and is not restarted', 'none'],
] as const)('a task that %s after its monitor period aborts the update', async (_, condition) => {
  const task = { container: { image: 'good:1' }, restart: { condition } };
  const { cluster, release, service, images } = start('canary', { task });
  cluster.images.set('good:2', { endsAs: 'failed', runsMs: 10_000 });
  release();
  await cluster.passAsync(2 * MINUTE);
  expect([service().updateStatus?.failure?.cause, images()]).toEqual(['task', OLD]);
});

test('an aborted revision does not stay live if the next release follows at once', async () => {
  const { cluster, id, release, service, images } = start('blue-green');
  release();
  await cluster.passAsync(20_000);
  cluster.run((tx) => rollbackService(tx, { service: id }));
  cluster.run((tx) => updateService(tx, { service: id, spec: withImage(service().spec, 'good:3') }));
  await cluster.passAsync(1000);
  expect(images()).toEqual([...OLD, 'good:3', 'good:3']);
});

test('a task on trial does not wait for the adoption of a live task with its slot number', async () => {
  const { cluster, id, release } = start('blue-green');
  cluster.killNode('n1');
  await cluster.passAsync(10_000);
  cluster.reviveNode('n1');
  cluster.silent.add('n1');
  release();
  await cluster.passAsync(1000);
  expect(cluster.tasks(id).map(({ nodeId }) => nodeId !== undefined)).toEqual([true, true, true, true]);
});

test('an old task that returns during a rollback displaces the revision that is rolled back', async () => {
  const { cluster, id, switchOver } = start('blue-green');
  const old = cluster.running(id).find(({ nodeId }) => nodeId === 'n1')!;
  await switchOver();
  cluster.killNode('n1');
  await cluster.passAsync(10_000);
  // The replacement of the old task gets no node.
  cluster.patchNode('n2', { availability: 'pause' });
  cluster.run((tx) => rollbackService(tx, { service: id }));
  await cluster.passAsync(1000);
  cluster.reviveNode('n1');
  await cluster.passAsync(10_000);
  expect(cluster.running(id).map((task) => task.id)).toContain(old.id);
});

test('a second rollback does not make a revision live that was never promoted', async () => {
  const { cluster, id, release } = start('blue-green');
  release();
  await cluster.passAsync(60_000);
  expect(cluster.view.get('service', id)?.stagedUpdate?.waitsFor).toBe('promotion');
  cluster.run((tx) => rollbackService(tx, { service: id }));
  await cluster.passAsync(60_000);
  expect(() => cluster.run((tx) => rollbackService(tx, { service: id }))).toThrow('that has run');
});
