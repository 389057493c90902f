import type { ServiceSpec } from '@skep/model';
import { scaleService, updateService, withImage } from '@skep/orchestrator/features/services/service';
import { expect, test } from 'vitest';

import { deploy } from '../testing/cluster-helpers.ts';
import { aSpec } from '../testing/mini-cluster.ts';
import { MINUTE_MS, Scenario } from './testing/scenario.ts';

const placed = (
  spec: ServiceSpec,
  placement: NonNullable<ServiceSpec['task']['placement']>,
): ServiceSpec => ({
  ...spec,
  task: { ...spec.task, placement },
});

test.each(['ready', 'starting'] as const)(
  'an update does not begin its next batch when a drain stops a new task that is %s',
  (state) => {
    const scenario = Scenario.running(2, {}, 4);
    const { cluster } = scenario;
    const minimum = scenario.watchMinimum();
    cluster.stepMs = 1000;
    scenario.release('good:2');
    const task = scenario.untilTask('good:2', 'ready');
    cluster.silent.add(task.nodeId);
    scenario.report(task, state);
    cluster.pass(2000);
    cluster.patchNode(task.nodeId, { availability: 'drain' });
    cluster.pass(100);
    if (state === 'starting') {
      scenario.report(task, 'running');
    }
    scenario.resume(task.nodeId);
    expect([scenario.updateState, scenario.images, minimum()]).toEqual([
      'completed',
      ['good:2', 'good:2'],
      1,
    ]);
  },
);

test('the update of a global service does not complete while no node matches its constraints', () => {
  const scenario = Scenario.running(0, { mode: { type: 'global' } });
  const before = scenario.containerIds;
  scenario.update((spec) => placed(spec, { constraints: ['node.id==gone'] }));
  scenario.cluster.pass(MINUTE_MS);
  expect([scenario.updateState, scenario.containerIds]).toEqual(['updating', before]);
  scenario.cluster.pass(10 * MINUTE_MS);
  expect([scenario.updateState, scenario.containerIds]).toEqual(['paused', before]);
});

test('constraints that are set during a rollback move each replica once', () => {
  const scenario = Scenario.running(2, { update: { failureAction: 'rollback' } });
  const { cluster } = scenario;
  cluster.images.set('crash:2', { endsAs: 'failed', runsMs: 1000 });
  scenario.release('crash:2');
  cluster.until(() => scenario.updateState === 'rollback_started');
  const taskIds = new Set<string>();
  cluster.check = () => cluster.view.list('task').forEach(({ id }) => taskIds.add(id));
  scenario.update((spec) => placed(spec, { constraints: ['node.id==n3'] }));
  cluster.pass(MINUTE_MS);
  expect([scenario.updateState, scenario.placement]).toEqual(['completed', ['good:1 on n3', 'good:1 on n3']]);
  // Two originals, the failed task and its successor, and one move for each slot.
  expect(taskIds.size).toBeLessThanOrEqual(6);
});

test('a restart of the last good revision does not evict a new task that has a lower per-node limit', () => {
  const scenario = Scenario.running(2, { update: { delayNs: 60e9, monitorNs: 60e9 } }, 2);
  const { cluster } = scenario;
  // A slot without a running task is replaced first.
  const [first, second] = scenario.containers.toSorted((a, b) => a.slot - b.slot);
  scenario.report(second!, 'failed');
  cluster.pass(100);
  scenario.update((spec) => placed(withImage(spec, 'good:2'), { maxReplicasPerNode: 1 }));
  const updated = scenario.untilTask('good:2', 'running');
  cluster.patchNode(first!.nodeId!, { availability: 'pause' });
  scenario.report(first!, 'failed');
  cluster.pass(20_000);
  expect(scenario.placement).toEqual([`good:1 on ${updated.nodeId}`, `good:2 on ${updated.nodeId}`]);
  expect(scenario.containerIds).toContain(updated.id);
});

test('after a scale-up, the update of a sidecar waits for a replica whose target is being replaced', () => {
  const { cluster } = Scenario.running(2);
  const spec = aSpec('proxy', 2, {
    task: { container: { image: 'good:1' }, networks: [{ target: 'service:app' }] },
  });
  const id = deploy(cluster, spec);
  const sidecars = (): string[] =>
    cluster.view
      .tasksByService(id)
      .filter(({ slot, status }) => slot <= 2 && status.state === 'running')
      .map((task) => task.spec.container.image);
  cluster.pass(MINUTE_MS);
  let minimum = 2;
  cluster.check = () => (minimum = Math.min(minimum, sidecars().length));
  cluster.stepMs = 1000;
  cluster.run((tx) =>
    updateService(tx, { service: id, spec: withImage(tx.get('service', id)!.spec, 'good:2') }),
  );
  cluster.run((tx) => scaleService(tx, { service: 'app', replicas: 3 }));
  cluster.until(() => sidecars().length === 1);
  const target = cluster.view
    .list('task')
    .find(({ serviceName, slot }) => serviceName === 'app' && slot === 1)!;
  cluster.run((tx) => tx.setTaskStatus(target.id, { state: 'failed', atMs: tx.nowMs, message: 'failed' }));
  cluster.pass(MINUTE_MS);
  expect([sidecars(), minimum]).toEqual([['good:2', 'good:2'], 1]);
});
