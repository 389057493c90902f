import { type ServiceSpec, type TaskStatus } from '@skep/model';
import { updateService, withImage } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { deploy, setUp } from './testing/cluster-helpers.ts';
import { aSpec } from './testing/mini-cluster.ts';

const MINUTE = 60_000;
const CHECK = { 'skep.readiness.command': 'ready', 'skep.update.deadline': '5m' };

/** Starts the service `web` with a readiness check and two replicas of `good:1`. */
function start(changes: Partial<ServiceSpec> = {}) {
  const cluster = setUp();
  const spec = aSpec('web', 2, { labels: CHECK, ...changes });
  const id = deploy(cluster, spec);
  cluster.pass(MINUTE);
  const service = () => cluster.view.get('service', id)!;
  const images = () =>
    cluster
      .running(id)
      .map((task) => task.spec.container.image)
      .sort();
  /** Reports a result for the running tasks of an image. */
  const report = (image: string, readiness: NonNullable<TaskStatus['readiness']>) => {
    for (const task of cluster.running(id).filter((each) => each.spec.container.image === image)) {
      cluster.run((tx) => tx.setTaskStatus(task.id, { ...task.status, readiness }));
    }
  };
  /** Starts an update to `good:2`, whose first task runs and then reports `readiness`. */
  const release = (readiness: NonNullable<TaskStatus['readiness']>) => {
    cluster.run((tx) => updateService(tx, { service: id, spec: withImage(spec, 'good:2') }));
    cluster.until(() => images().includes('good:2'));
    report('good:2', readiness);
    cluster.pass(MINUTE);
  };
  return { cluster, id, spec, service, images, report, release };
}

const ORDERS = [
  ['stop-first', ['good:1', 'good:2']],
  ['start-first', ['good:1', 'good:1', 'good:2']],
] as const;

test.each(ORDERS)('a %s update waits while a new task is not ready', (order, waiting) => {
  const { cluster, service, images, report, release } = start({ update: { order } });
  release('failing');
  expect([service().updateStatus?.state, images()]).toEqual(['updating', waiting]);
  report('good:2', 'ready');
  cluster.pass(MINUTE);
  expect([service().updateStatus?.state, images()]).toEqual(['completed', ['good:2', 'good:2']]);
});

test.each(ORDERS)('a %s update fails if a new task is not ready until the deadline', (order) => {
  const { cluster, service, images, release } = start({ update: { order } });
  release('failing');
  cluster.pass(5 * MINUTE);
  expect(service().updateStatus).toMatchObject({
    state: 'paused',
    failure: { message: 'no progress for 5m: web.1 is running: its readiness check fails' },
  });
  expect(images()).toEqual(['good:1', 'good:1']);
});

test('a standby does not delay an update', () => {
  const { service, release } = start({ labels: { ...CHECK, 'skep.readiness.standby-exit-code': '3' } });
  release('standby');
  expect(service().updateStatus?.state).toBe('completed');
});

test('an update replaces tasks that are not ready first, then standbys, and the ready task last', () => {
  const { cluster, id, spec } = start({ mode: { type: 'replicated', replicas: 3 } });
  const results = ['ready', 'standby', 'failing'] as const;
  for (const task of cluster.running(id)) {
    cluster.run((tx) => tx.setTaskStatus(task.id, { ...task.status, readiness: results[task.slot - 1] }));
  }
  cluster.run((tx) => updateService(tx, { service: id, spec: withImage(spec, 'good:2') }));
  cluster.pass(MINUTE);
  const replaced = cluster.running(id).sort((a, b) => a.createdAtMs - b.createdAtMs);
  expect(replaced.map(({ slot }) => slot)).toEqual([3, 2, 1]);
});

test('a task that is not ready is not replaced, until its check changes', () => {
  const { cluster, id, spec, report } = start();
  const before = cluster.tasks(id).map((task) => task.id);
  const kept = () => cluster.running(id).filter((task) => before.includes(task.id)).length;
  report('good:1', 'failing');
  cluster.pass(60 * MINUTE);
  expect(kept()).toBe(2);
  const labels = { ...CHECK, 'skep.readiness.command': 'other' };
  cluster.run((tx) => updateService(tx, { service: id, spec: { ...spec, labels } }));
  cluster.pass(MINUTE);
  expect([kept(), cluster.running(id).length]).toEqual([0, 2]);
});

test.each([
  ['ready', true],
  ['failing', false],
] as const)('a lost task that returns %s displaces its replacement: %s', (readiness, isKept) => {
  const { cluster, id, report } = start({ mode: { type: 'replicated', replicas: 1 } });
  const [lost] = cluster.running(id);
  report('good:1', readiness);
  cluster.killNode(lost!.nodeId!, 0);
  cluster.pass(10_000);
  cluster.reviveNode(lost!.nodeId!);
  cluster.run((tx) => tx.setTaskStatus(lost!.id, { ...lost!.status, readiness }));
  cluster.silent.add(lost!.nodeId!);
  cluster.pass(10_000);
  expect(cluster.running(id).map((task) => task.id === lost!.id)).toEqual([isKept]);
});

test('a dependent service waits for a ready task, not for a standby', () => {
  const { cluster, report } = start({ labels: { ...CHECK, 'skep.readiness.standby-exit-code': '3' } });
  report('good:1', 'standby');
  const client = deploy(cluster, aSpec('client', 1, { labels: { 'skep.after': 'web:healthy' } }));
  cluster.pass(MINUTE);
  expect(cluster.running(client)).toHaveLength(0);
  report('good:1', 'ready');
  cluster.pass(1_000);
  expect(cluster.running(client)).toHaveLength(1);
});
