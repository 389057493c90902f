import { revisionOf } from '@skep/model';
import { scaleService } from '@skep/orchestrator/features/services/service';
import { startStack, stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import { expect, test } from 'vitest';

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
