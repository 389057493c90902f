import { revisionOf, type Task } from '@skep/model';
import { rollbackService, scaleService } from '@skep/orchestrator/features/services/service';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import { expect, test } from 'vitest';

import { deploy } from '../testing/cluster-helpers.ts';
import { aSpec } from '../testing/mini-cluster.ts';
import { MINUTE_MS, Scenario } from './testing/scenario.ts';

const stateOf = ({ cluster }: Scenario) => revisionOf(cluster.view.byName('service', 'app')!).state;

test('an update does not complete if its task is evicted within the monitor period, and no node takes the next one', () => {
  const scenario = Scenario.running(1, {}, 1);
  const { cluster } = scenario;
  scenario.release('good:2');
  scenario.untilTask('good:2', 'running');
  cluster.patchNode('n1', { availability: 'drain' });
  cluster.pass(MINUTE_MS);
  expect([scenario.updateState, stateOf(scenario)]).toEqual(['updating', 'candidate']);
  cluster.patchNode('n1', { availability: 'active' });
  cluster.pass(MINUTE_MS);
  expect([scenario.updateState, stateOf(scenario), scenario.images]).toEqual([
    'completed',
    'good',
    ['good:2'],
  ]);
});

test('a new leader watches an unproven task for a whole monitor period', () => {
  const scenario = Scenario.running(1, { update: { order: 'start-first' } });
  const { cluster } = scenario;
  const before = scenario.containerIds;
  cluster.images.set('crash:2', { endsAs: 'failed', runsMs: 4000 });
  scenario.release('crash:2');
  const task = scenario.untilTask('crash:2', 'running');
  // The clock of the first leader was a minute behind.
  const { startedAtMs = 0 } = task;
  cluster.loops.stop();
  cluster.run((tx) =>
    tx.retime('task', task.id, [
      { path: ['startedAtMs'], fromMs: startedAtMs, toMs: startedAtMs - MINUTE_MS },
    ]),
  );
  cluster.loops.start();
  cluster.pass(MINUTE_MS);
  expect([stateOf(scenario), scenario.containerIds]).toEqual(['failed', before]);
});

test('a slot with a number above the replica count returns with the last good revision after a stop', () => {
  const scenario = Scenario.running(2, { labels: { 'com.docker.stack.namespace': 'shop' } });
  const { cluster } = scenario;
  const first = scenario.containers.find(({ slot }) => slot === 1)!;
  scenario.report(first, 'failed');
  cluster.run((tx) => scaleService(tx, { service: 'app', replicas: 1 }));
  cluster.pass(MINUTE_MS);
  expect(scenario.containers.map(({ slot }) => slot)).toEqual([2]);
  scenario.update((spec) => ({
    ...spec,
    task: { container: { image: 'huge:2' }, resources: { reservations: { memoryBytes: 2 ** 50 } } },
  }));
  cluster.pass(1000);
  cluster.run((tx) => stopStack(tx, 'shop', 'ada'));
  cluster.pass(1000);
  cluster.run((tx) => startStack(tx, 'shop'));
  cluster.pass(MINUTE_MS);
  expect(scenario.images).toEqual(['good:1']);
});

test('a good task that returns is not stopped for a replacement that is not ready', () => {
  const scenario = Scenario.running(1, { labels: { 'skep.readiness.command': 'check' } }, 2);
  const { cluster } = scenario;
  const report = ({ id }: Task, readiness: 'ready' | 'failing') =>
    cluster.run((tx) => tx.setTaskStatus(id, { state: 'running', atMs: tx.nowMs, message: '', readiness }));
  const original = scenario.untilTask('good:1', 'running');
  scenario.cutOff(original.nodeId);
  cluster.pass(20 * MINUTE_MS);
  report(scenario.untilTask('good:1', 'running'), 'failing');
  scenario.reconnect(original.nodeId);
  report(original, 'ready');
  cluster.pass(MINUTE_MS);
  expect(scenario.containerIds).toEqual([original.id]);
});

test('a rollback never starts a first revision that was replaced while it waited for a job', () => {
  const scenario = new Scenario(1, { labels: { 'skep.after': 'migrate:completed' } });
  const { cluster } = scenario;
  const mode = { type: 'replicated-job', maxConcurrent: 1, totalCompletions: 1 } as const;
  deploy(cluster, aSpec('migrate', 1, { mode }));
  cluster.pass(MINUTE_MS);
  scenario.release('good:2');
  expect(() => cluster.run((tx) => rollbackService(tx, { service: 'app' }))).toThrow('that has run');
});

test('a first revision that crashes just after its update has begun is no rollback target', () => {
  const scenario = new Scenario(1, { task: { container: { image: 'crash:1' } } });
  const { cluster } = scenario;
  cluster.images.set('crash:1', { endsAs: 'failed', runsMs: 2000 }).set('absent:2', { endsAs: 'rejected' });
  scenario.untilTask('crash:1', 'running');
  scenario.release('absent:2');
  cluster.pass(MINUTE_MS);
  expect(() => cluster.run((tx) => rollbackService(tx, { service: 'app' }))).toThrow('that has run');
});

test('a release that interrupts a rollback keeps the task of the good revision', () => {
  const startFirst = { order: 'start-first' } as const;
  const scenario = Scenario.running(2, { update: { ...startFirst, delayNs: 60e9 }, rollback: startFirst });
  const { cluster } = scenario;
  scenario.release('good:2');
  cluster.until(() => scenario.images.join() === 'good:1,good:2');
  cluster.run((tx) => rollbackService(tx, { service: 'app' }));
  cluster.until(() => scenario.images.join() === 'good:1,good:1,good:2');
  cluster.images.set('absent:3', { endsAs: 'rejected' });
  scenario.release('absent:3');
  cluster.pass(MINUTE_MS);
  expect(scenario.images).toEqual(['good:1', 'good:1']);
});

test('a rejected task that waits for its retry does not inherit the slot of a drained node', () => {
  const scenario = Scenario.running(
    0,
    { mode: { type: 'global' }, update: { failureAction: 'continue' } },
    2,
  );
  const { cluster } = scenario;
  cluster.images.set('absent:2', { endsAs: 'rejected', reason: 'image.notfound' });
  scenario.release('absent:2');
  cluster.pass(1000);
  cluster.patchNode('n1', { availability: 'drain' });
  cluster.pass(100);
  cluster.patchNode('n1', { availability: 'active' });
  cluster.pass(MINUTE_MS);
  expect(scenario.placement).toEqual(['good:1 on n1', 'good:1 on n2']);
});

test('a first revision that recovers from a failure after its update has begun is the one to fall back on', () => {
  const scenario = new Scenario(1);
  const { cluster } = scenario;
  cluster.images.set('good:1', { endsAs: 'failed' }).set('absent:2', { endsAs: 'rejected' });
  cluster.pass(1000);
  cluster.images.delete('good:1');
  const task = scenario.untilTask('good:1', 'running');
  scenario.release('absent:2');
  cluster.pass(MINUTE_MS);
  scenario.report(task, 'failed');
  cluster.pass(MINUTE_MS);
  expect(scenario.images).toEqual(['good:1']);
});
