import type { UpdateConfig } from '@skep/model';
import { setRegistryCredentials } from '@skep/orchestrator/features/images/credentials';
import { pauseRollout } from '@skep/orchestrator/features/rollouts/rollout';
import { updateService } from '@skep/orchestrator/features/services/service';
import { taskFacts } from '@skep/reasons';
import { describe, expect, test } from 'vitest';

import type { RolloutReport } from '../features/service/rollout/rollout-report.ts';
import { rolloutReport } from '../features/service/rollout/rollout-report.ts';
import { World } from './fake-manager/world.ts';

const SECOND_NS = 1e9;

/** Starts six tasks, then begins an update to another image. */
function rollOut(image: string, update: UpdateConfig = {}): World {
  const world = new World({ managers: 1, workers: 2, nowMs: 1_000_000 });
  const spec = {
    name: 'web',
    task: { container: { image: 'web:1' } },
    mode: { type: 'replicated' as const, replicas: 6 },
  };
  world.createService(spec);
  world.pass(10_000);
  world.changeInBatches((tx) => {
    updateService(tx, { service: 'web', spec: { ...spec, task: { container: { image } }, update } });
  });
  return world;
}

/** Returns the console's rollout report for the current cluster state. */
function currentReport(world: World): RolloutReport {
  const service = world.service('web');
  const report =
    service === undefined
      ? undefined
      : rolloutReport({
          service,
          tasks: world.view.tasksByService(service.id).map((task) => taskFacts(task)),
          desired: 6,
          nodeOf: (id) => world.view.get('node', id),
          nowMs: world.nowMs,
        });
  if (report === undefined) {
    throw new Error('the service has no rollout');
  }
  return report;
}

function leftMs({ wait }: RolloutReport): number {
  if (wait === undefined || !('leftMs' in wait)) {
    throw new Error(`it waits for no time: ${JSON.stringify(wait)}`);
  }
  return wait.leftMs;
}

/** Advances time until the condition holds, for at most 30 seconds. */
function advanceUntil(world: World, condition: () => boolean): void {
  for (let steps = 0; !condition(); steps += 1) {
    if (steps > 600) {
      throw new Error(`it never came: ${JSON.stringify(currentReport(world).wait)}`);
    }
    world.pass(50);
  }
}

const stateOf = (world: World) => world.service('web')?.updateStatus?.state;

describe('a rollout', () => {
  test('starts with the first batch in progress and no task done', () => {
    const world = rollOut('web:2', { parallelism: 2 });
    advanceUntil(world, () => currentReport(world).fresh.length > 0);
    const report = currentReport(world);
    expect(report).toMatchObject({ done: 0, batch: { at: 1, of: 3 }, isRollback: false, isFinished: false });
    expect(report.wait?.kind).toBe('preparing');
    expect(report.failure).toBeUndefined();
  });

  test.each<[string, 'delay' | 'watching', UpdateConfig]>([
    ['the delay', 'delay', { parallelism: 2, delayNs: 10 * SECOND_NS }],
    [
      'the monitor period',
      'watching',
      { parallelism: 2, order: 'start-first', delayNs: SECOND_NS, monitorNs: 10 * SECOND_NS },
    ],
  ])('that waits for %s continues at the reported time', (_what, kind, policy) => {
    const world = rollOut('web:2', policy);
    world.pass(4_000);
    const before = currentReport(world);
    expect(before).toMatchObject({ done: 2, batch: { at: 1, of: 3 }, wait: { kind } });
    world.pass(leftMs(before) - 500);
    expect(currentReport(world).fresh).toHaveLength(2);
    world.pass(1_500);
    expect(currentReport(world).fresh.length).toBeGreaterThan(2);
    expect(currentReport(world).batch).toEqual({ at: 2, of: 3 });
  });

  test('completes after the reported monitor period, and not before the estimated minimum', () => {
    const world = rollOut('web:2', { parallelism: 3, delayNs: 6 * SECOND_NS, monitorNs: 8 * SECOND_NS });
    world.pass(4_000);
    const earliestEndMs = world.nowMs + (currentReport(world).minRemainingMs ?? 0);
    advanceUntil(world, () => currentReport(world).done === 6);
    const last = currentReport(world);
    expect(last).toMatchObject({ old: [], wait: { kind: 'watching' } });
    world.pass(leftMs(last) - 500);
    expect(stateOf(world)).toBe('updating');
    world.pass(1_500);
    expect(stateOf(world)).toBe('completed');
    expect(world.nowMs).toBeGreaterThanOrEqual(earliestEndMs);
    expect(currentReport(world)).toMatchObject({ isFinished: true, done: 6 });
    expect(currentReport(world).wait).toBeUndefined();
  });

  test('reports who paused it', () => {
    const world = rollOut('web:2');
    world.changeInBatches((tx) => {
      pauseRollout(tx, { service: 'web', by: 'user:ada' });
    });
    expect(currentReport(world).wait).toEqual({ kind: 'paused', by: 'ada' });
  });

  test('that fails reports the first failure and the number of tolerated failures', () => {
    const world = rollOut('crash/web:2', { maxFailurePerMille: 200 });
    world.pass(60_000);
    expect(stateOf(world)).toBe('paused');
    const report = currentReport(world);
    expect(report).toMatchObject({ wait: { kind: 'paused' }, allowed: 1, failure: { count: 2 } });
    expect(report.failure?.first.status.container?.exitCode).toBe(1);
  });

  test('that rolls back automatically is reported as such', () => {
    const world = rollOut('crash/web:2', { failureAction: 'rollback' });
    advanceUntil(world, () => stateOf(world) !== 'updating');
    // The failed task does not count as rolled back.
    expect(currentReport(world)).toMatchObject({ isAutomatic: true, isFinished: false, done: 5 });
    world.pass(60_000);
    const report = currentReport(world);
    expect(report).toMatchObject({ isAutomatic: true, isRollback: true, isFinished: true, done: 6 });
    expect(report.failure).toBeUndefined();
  });
});

test('a rollback to a revision is reported as a rollback, with the update policy', () => {
  const world = rollOut('web:2', { parallelism: 3, failureAction: 'rollback' });
  advanceUntil(world, () => stateOf(world) === 'updating');
  const stored = world.service('web')!;
  const service = { ...stored, updateStatus: { ...stored.updateStatus!, isRevisionRollback: true as const } };
  const report = rolloutReport({
    service,
    tasks: [],
    desired: 6,
    nodeOf: () => undefined,
    nowMs: world.nowMs,
  });
  expect(report).toMatchObject({
    isRollback: true,
    isAutomatic: false,
    policy: { parallelism: 3 },
    onFailure: 'rollback',
  });
});

test('a rollout names the dependency that it waits for', () => {
  const world = rollOut('web:2');
  const waitingFor = { service: 'api', failure: { service: 'db', cause: 'failed' } } as const;
  const service = { ...world.service('web')!, waitingFor };
  const report = rolloutReport({
    service,
    tasks: [],
    desired: 6,
    nodeOf: () => undefined,
    nowMs: world.nowMs,
  });
  expect(report).toMatchObject({ wait: { kind: 'blocked', service: 'db' }, minRemainingMs: undefined });
});

test('a one-shot task that exits with 0 does not fail its rollout', () => {
  const world = rollOut('web:2');
  const web = world.service('web')!;
  const service = {
    ...web,
    spec: { ...web.spec, task: { ...web.spec.task, restart: { condition: 'none' as const } } },
  };
  const task = {
    ...taskFacts(world.view.tasksByService(web.id)[0]!),
    specVersion: web.specVersion,
    desiredState: 'shutdown',
    status: { state: 'complete', atMs: 0, message: '' },
  } as const;
  const report = rolloutReport({
    service,
    tasks: [task],
    desired: 1,
    nodeOf: () => undefined,
    nowMs: world.nowMs,
  });
  expect(report).toMatchObject({ done: 1, failure: undefined });
});

test('a stop-first update prepares the replacement before it waits for the old task', () => {
  const world = rollOut('web:2');
  advanceUntil(world, () => currentReport(world).fresh.length > 0);
  expect(currentReport(world).wait).toEqual({ kind: 'preparing', count: 1 });
  advanceUntil(world, () => currentReport(world).wait?.kind !== 'preparing');
  expect(currentReport(world).wait).toEqual({ kind: 'stopping', count: 1 });
});

test('a rejection is no longer a failure once its retry has succeeded', () => {
  const world = rollOut('registry.test/private/web:2');
  advanceUntil(world, () => stateOf(world) === 'paused');
  expect(currentReport(world).failure?.count).toBe(1);
  world.changeInBatches((tx) => {
    setRegistryCredentials(tx, { registry: 'registry.test', helper: 'test' }, world);
  });
  advanceUntil(world, () => stateOf(world) === 'updating');
  expect(currentReport(world).failure).toBeUndefined();
});

test('a rollout waits for its pre_start steps', () => {
  const web = rollOut('web:2').service('web')!;
  const service = {
    ...web,
    preStart: { specVersion: web.specVersion, state: 'running' as const, steps: [] },
  };
  const report = rolloutReport({ service, tasks: [], desired: 6, nodeOf: () => undefined, nowMs: 0 });
  expect(report?.wait).toEqual({ kind: 'preStart' });
});
