import { describe, expect, test } from 'vitest';

import { Scenario } from './testing/scenario.ts';

describe.each(['disconnected', 'down'] as const)('a new task that exits while its node is %s', (state) => {
  /** The task exits within its monitor period of 5 s. Its node returns after 12 s, and reports the exit 0.8 s later. */
  function failUnseen(scenario: Scenario): Set<string | undefined> {
    const { cluster } = scenario;
    const states = new Set<string | undefined>();
    cluster.check = () => states.add(scenario.updateState);
    cluster.images.set('crash:2', { endsAs: 'failed', runsMs: 4000 });
    scenario.release('crash:2');
    const task = scenario.untilTask('crash:2', 'running');
    scenario.cutOff(task.nodeId, state);
    cluster.pass(12_000);
    scenario.reconnect(task.nodeId);
    cluster.pass(800);
    scenario.report(task, 'failed');
    scenario.resume(task.nodeId);
    return states;
  }

  test('fails a start-first update, and the good task keeps running', () => {
    const scenario = Scenario.running(1, { update: { order: 'start-first' } });
    const before = scenario.containerIds;
    expect(failUnseen(scenario)).not.toContain('completed');
    expect([scenario.updateState, scenario.containerIds]).toEqual(['paused', before]);
  });

  test('fails a stop-first update, and the good revision starts again', () => {
    const scenario = Scenario.running(1);
    expect(failUnseen(scenario)).not.toContain('completed');
    expect([scenario.updateState, scenario.images]).toEqual(['paused', ['good:1']]);
  });
});

test('a late report of `ready` does not stop a running task whose replacement is lost too', () => {
  const scenario = new Scenario(1, {}, 2);
  const { cluster } = scenario;
  // The container starts, but neither `ready` nor `running` reaches the leader.
  const original = scenario.untilTask('good:1', 'assigned');
  scenario.cutOff(original.nodeId);
  const replacement = scenario.untilTask('good:1', 'running');
  scenario.cutOff(replacement.nodeId);
  cluster.pass(10_000);
  scenario.reconnect(original.nodeId);
  scenario.report(original, 'ready');
  cluster.pass(800);
  expect(scenario.isStopped(original)).toBe(false);

  scenario.report(original, 'running');
  scenario.resume(original.nodeId);
  expect(scenario.isStopped(original)).toBe(false);
  scenario.resume(replacement.nodeId);
  expect(scenario.containerIds).toEqual([original.id]);
});
