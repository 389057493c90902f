import type { ServiceSpec, Task } from '@skep/model';
import { convergenceProblem } from '@skep/orchestrator/checkers';
import { updateService } from '@skep/orchestrator/features/services/service';
import { describe, expect, test } from 'vitest';

import { deploy, nodesOf, setUp } from './testing/cluster-helpers.ts';
import { aSpec } from './testing/mini-cluster.ts';

const HOUR_MS = 3_600_000;
const TASK = { container: { image: 'good:1' }, placement: { constraints: ['node.labels.tier==web'] } };
const ORDERS = ['stop-first', 'start-first'] as const;

/** Runs a service on `n1`, which then loses its label. */
function mistype(changes: Partial<ServiceSpec> = {}, replicas = 1) {
  const cluster = setUp(2);
  const label = (node: string, tier: string) => cluster.patchNode(node, { labels: { tier } });
  label('n1', 'web');
  cluster.images.set('job', { endsAs: 'complete', runsMs: 2 * HOUR_MS });
  const spec = aSpec('web', replicas, { task: TASK, ...changes });
  const id = deploy(cluster, spec);
  cluster.until(() => cluster.running(id).length === replicas);
  cluster.pass(10_000);
  const ids = () => cluster.running(id).map((task) => task.id);
  const before = ids();
  label('n1', 'wbe');
  cluster.pass(HOUR_MS);
  const containers = (): Task[] =>
    cluster.view.tasksByService(id).filter(({ status }) => status.state === 'running');
  const release = (image: string) =>
    cluster.run((tx) =>
      updateService(tx, { service: id, spec: { ...spec, task: { ...spec.task, container: { image } } } }),
    );
  return { cluster, id, label, ids, before, containers, release };
}

describe.each(ORDERS)('a %s service on a node that stops matching its constraints', (order) => {
  const changes = { update: { order } };

  test('keeps its task while no node matches, and after the label is restored', () => {
    const { cluster, id, label, ids, before } = mistype(changes);
    expect(ids()).toEqual(before);
    expect(cluster.tasks(id).flatMap(({ status }) => status.reason?.code ?? [])).toEqual([
      'sched.constraint',
    ]);
    label('n1', 'web');
    cluster.pass(60_000);
    expect(cluster.tasks(id).map((task) => task.id)).toEqual(before);
  });

  test('moves in its update order once a node matches', () => {
    const { cluster, id, label, containers } = mistype(changes);
    const counts = new Set<number>();
    cluster.check = () => void counts.add(containers().length);
    label('n2', 'web');
    cluster.pass(60_000);
    expect([...counts].sort((a, b) => a - b)).toEqual(order === 'stop-first' ? [0, 1] : [1, 2]);
    expect(nodesOf(cluster, id)).toEqual(['n2']);
    expect(cluster.tasks(id)).toHaveLength(1);
  });

  test.each([0, 2])('keeps its task if the other node rejects the image (%i attempts)', (maxAttempts) => {
    const { cluster, label, ids, before } = mistype({
      ...changes,
      task: { ...TASK, restart: { maxAttempts } },
    });
    cluster.images.set('good:1', { endsAs: 'rejected', reason: 'image.notfound' });
    // The fake agent would also end the running task of that image.
    cluster.silent.add('n1');
    label('n2', 'web');
    cluster.pass(600_000);
    expect(ids()).toEqual(before);
    expect(cluster.view.list('task').some(({ status }) => status.state === 'rejected')).toBe(true);
  });

  test('keeps its task through a release that cannot be placed, which completes once a node matches', () => {
    const { cluster, id, label, ids, before, release } = mistype(changes);
    release('good:2');
    cluster.pass(HOUR_MS);
    expect(ids()).toEqual(before);
    release('good:3');
    label('n2', 'web');
    cluster.pass(120_000);
    expect(cluster.tasks(id).map(({ nodeId, spec }) => [nodeId, spec.container.image])).toEqual([
      ['n2', 'good:3'],
    ]);
    expect(convergenceProblem(cluster.view)).toBeUndefined();
  });

  test('stops its task when the node is drained', () => {
    const { cluster, containers } = mistype(changes);
    cluster.patchNode('n1', { availability: 'drain' });
    cluster.pass(10_000);
    expect(containers()).toEqual([]);
  });
});

test('stop-first replicas move one at a time', () => {
  const { cluster, id, label } = mistype({}, 4);
  let fewest = 4;
  cluster.check = () => void (fewest = Math.min(fewest, cluster.running(id).length));
  label('n2', 'web');
  cluster.pass(60_000);
  expect(nodesOf(cluster, id)).toEqual(['n2', 'n2', 'n2', 'n2']);
  expect(fewest).toBe(3);
});

describe.each([{ state: 'disconnected' }, { state: 'down', isHeld: true }] as const)(
  'a stop-first task on an excluded node that is $state',
  (status) => {
    test.each(['returns', 'is lost'])('has no running replacement until the node %s', (outcome) => {
      const { cluster, id, label, before, containers } = mistype();
      cluster.killNode('n1', 0, status);
      cluster.pass(1000);
      label('n2', 'web');
      cluster.pass(10_000);
      expect(containers().map((task) => task.id)).toEqual(before);
      if (outcome === 'returns') {
        cluster.reviveNode('n1');
      } else {
        cluster.killNode('n1', 0);
      }
      cluster.pass(60_000);
      expect(containers().map(({ nodeId }) => nodeId)).toContain('n2');
      expect(cluster.view.tasksByService(id)).toHaveLength(2);
    });
  },
);

test('a replacement that was planned as start-first does not overlap after a change to stop-first', () => {
  const { cluster, id, label, containers } = mistype({ update: { order: 'start-first' } });
  const spec = aSpec('web', 1, { task: TASK, update: { order: 'stop-first' } });
  cluster.run((tx) => updateService(tx, { service: id, spec }));
  cluster.pass(60_000);
  cluster.check = () => expect(containers().length).toBeLessThan(2);
  label('n2', 'web');
  cluster.pass(60_000);
  expect(nodesOf(cluster, id)).toEqual(['n2']);
});

test('a task stays with its local volume, although another node matches', () => {
  const mounts = [{ type: 'volume' as const, source: 'data', target: '/data' }];
  const { cluster, label, ids, before } = mistype({
    task: { ...TASK, container: { image: 'good:1', mounts } },
  });
  label('n2', 'web');
  cluster.pass(HOUR_MS);
  expect(ids()).toEqual(before);
});

test('a global service leaves the node only when it runs on one that matches', () => {
  const { cluster, id, label, ids, before, containers } = mistype({ mode: { type: 'global' } });
  expect(ids()).toEqual(before);
  cluster.check = () => expect(containers()).not.toEqual([]);
  label('n2', 'web');
  cluster.pass(10_000);
  expect(nodesOf(cluster, id)).toEqual(['n2']);
});

test.each<[string, Partial<ServiceSpec>]>([
  ['a replicated job', { mode: { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } }],
  ['a global job', { mode: { type: 'global-job' } }],
  ['a task that is never restarted', { task: { ...TASK, restart: { condition: 'none' } } }],
])('%s runs to its end', (_, changes) => {
  const task = { ...TASK, ...changes.task, container: { image: 'job' } };
  const { cluster, label, before } = mistype({ ...changes, task });
  label('n2', 'web');
  cluster.pass(2 * HOUR_MS);
  expect(cluster.view.tasksByNode('n1').map(({ id, status }) => [id, status.state])).toEqual([
    [before[0], 'complete'],
  ]);
});

test.each<[string, 'assigned' | 'preparing' | 'starting', Partial<ServiceSpec>]>([
  ['a replica', 'assigned', {}],
  ['a replica', 'preparing', {}],
  ['a replica', 'starting', {}],
  ['a global task', 'preparing', { mode: { type: 'global' } }],
  ['a job', 'preparing', { mode: { type: 'global-job' } }],
])('%s that is reported as %s stays too, because it may be healthy already', (_, reported, changes) => {
  const cluster = setUp(2);
  cluster.patchNode('n1', { labels: { tier: 'web' } });
  const id = deploy(cluster, aSpec('web', 1, { task: TASK, ...changes }));
  cluster.until(() => cluster.tasks(id)[0]?.status.state === 'assigned');
  const taskId = cluster.tasks(id)[0]!.id;
  const report = (state: typeof reported | 'running') =>
    cluster.run((tx) => tx.setTaskStatus(taskId, { state, message: state, atMs: tx.nowMs }));
  cluster.silent.add('n1');
  report(reported);
  cluster.patchNode('n1', { labels: { tier: 'wbe' } });
  cluster.pass(10_000);
  report('running');
  cluster.pass(10_000);
  expect(cluster.running(id).map((task) => task.id)).toEqual([taskId]);
});

test('if the label returns while both tasks are starting, the first one that runs stays', () => {
  const cluster = setUp(2);
  cluster.patchNode('n1', { labels: { tier: 'web' } });
  const id = deploy(cluster, aSpec('web', 1, { task: TASK, update: { order: 'start-first' } }));
  cluster.until(() => cluster.tasks(id)[0]?.status.state === 'assigned');
  ['n1', 'n2'].forEach((node) => cluster.silent.add(node));
  cluster.patchNode('n1', { labels: { tier: 'wbe' } });
  cluster.patchNode('n2', { labels: { tier: 'web' } });
  cluster.pass(2000);
  const replacement = cluster.tasks(id).find(({ nodeId }) => nodeId === 'n2')!;
  cluster.run((tx) => tx.setTaskStatus(replacement.id, { state: 'starting', message: '', atMs: tx.nowMs }));
  cluster.patchNode('n1', { labels: { tier: 'web' } });
  cluster.pass(2000);
  expect(cluster.tasks(id)).toHaveLength(2);
  cluster.run((tx) => tx.setTaskStatus(replacement.id, { state: 'running', message: '', atMs: tx.nowMs }));
  cluster.pass(100);
  const kept = cluster.tasks(id).filter(({ desiredState }) => desiredState === 'running');
  expect(kept.map((task) => task.id)).toEqual([replacement.id]);
});
