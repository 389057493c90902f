// What a client that follows a deployment sees at its end.
import { Deployment } from '@skep/model';
import { hasDeploymentEnded } from '@skep/model/current-deployment';
import { deploymentsOf } from '@skep/orchestrator/core/commands/deployments';
import { pauseRollout, resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import { stopStack } from '@skep/orchestrator/features/stacks/stack-stop';
import { describe, expect, test } from 'vitest';

import { conditionsOf } from '../notifications/testing/conditions-of.ts';
import { StackCluster } from '../stacks/testing/stack-cluster.ts';
import { serviceResult } from './service-result.ts';
import { Fixture, spec } from './testing/fixture.ts';

/** Deploys two files. Returns the first version of the second deployment that has ended, and what ran then. */
async function firstEnd(good: object, bad: object, between?: (cluster: StackCluster) => unknown) {
  const cluster = new StackCluster();
  await cluster.deploy(good);
  await between?.(cluster);
  let end: { deployment: Deployment; serving: string[] } | undefined;
  cluster.store.onApplied(() => {
    const deployment = deploymentsOf(cluster.view, { kind: 'stack', name: 'shop' }).find(
      ({ revision }) => revision === 2,
    );
    if (end === undefined && deployment !== undefined && hasDeploymentEnded(deployment)) {
      end = { deployment: Deployment.parse(deployment), serving: cluster.serving() };
    }
  });
  await cluster.deploy(bad);
  return { ...end, cluster };
}

describe('a failed deployment of a stack', () => {
  const AUTOMATIC = { 'x-skep': { failure_action: 'rollback' } };
  const OWN = { deploy: { update_config: { failure_action: 'rollback' } } };
  const file = (web: string, worker: string, top: object, policy: object = {}) => ({
    ...top,
    services: { web: { image: web, ...policy }, worker: { image: worker } },
  });

  test.each([{}, OWN])('ends when the whole stack is back (%j)', async (policy) => {
    const { deployment, serving, cluster } = await firstEnd(
      file('web:1', 'worker:1', AUTOMATIC, policy),
      file('crash:2', 'worker:2', AUTOMATIC, policy),
    );
    expect(serving).toEqual(['web:1', 'worker:1']);
    expect(deployment).toMatchObject({
      state: 'rolledBack',
      failure: { service: 'shop_web' },
      rollback: { scope: 'stack', state: 'complete', toRevision: 1, deploymentId: expect.any(String) },
    });
    const { conditions } = conditionsOf(cluster.view, cluster.nowMs);
    expect(conditions.map(({ reason }) => reason.code)).toContain('deployment.undone');
  });

  test('ends when the service with its own policy is back, and the others stay', async () => {
    const { deployment, serving } = await firstEnd(
      file('web:1', 'worker:1', {}, OWN),
      file('crash:2', 'worker:2', {}, OWN),
    );
    expect(serving).toEqual(['web:1', 'worker:2']);
    expect(deployment?.rollback).toEqual({ scope: 'services', state: 'complete', toRevision: 1 });
  });

  test('ends at once without a rollback policy', async () => {
    const { deployment } = await firstEnd(file('web:1', 'worker:1', {}), file('crash:2', 'worker:2', {}));
    expect([deployment?.state, deployment?.rollback]).toEqual(['failed', undefined]);
  });

  const published = (name: string, image: string) => ({
    ...AUTOMATIC,
    services: { [name]: { image, ports: ['8080:80'] } },
  });

  test('ends when its rollback fails too', async () => {
    const { deployment } = await firstEnd(published('a', 'web:1'), published('b', 'crash:2'), (cluster) =>
      cluster.images.set('web:1', { endsAs: 'rejected' }),
    );
    expect(deployment?.rollback).toMatchObject({
      state: 'failed',
      message: expect.stringContaining('shop_a'),
    });
  });

  test('ends when its rollback is rejected', async () => {
    const bad = file('crash:2', 'worker:2', AUTOMATIC);
    const { deployment } = await firstEnd(published('old', 'old'), bad, async (cluster) => {
      await cluster.change((tx) => tx.patch('service', cluster.service('old').id, { pendingDelete: true }));
      await cluster.request({ source: JSON.stringify(published('old', 'old')) }, 'other');
    });
    expect(deployment?.rollback).toMatchObject({ state: 'failed', message: expect.stringContaining('8080') });
  });
});

test('a deployment to a stopped stack waits for its start', async () => {
  const file = (image: string) => ({ services: { db: { image }, web: { image, depends_on: ['db'] } } });
  const { deployment, cluster } = await firstEnd(file('v1'), file('v2'), (each) =>
    each.change((tx) => stopStack(tx, 'shop', 'ada')),
  );
  expect(deployment).toBeUndefined();
  expect(deploymentsOf(cluster.view, { kind: 'stack', name: 'shop' })[0]?.waitsFor).toBe('start');
});

test('a deployment waits for a user only when nothing else can continue', async () => {
  const world = new Fixture();
  const stack = (image: string) => [
    spec(image),
    spec(image, { name: 'after', labels: { 'skep.after': 'web' } }),
    spec(image, { name: 'slow', update: { monitorNs: 30e9 } }),
  ];
  await world.deploy(stack('v1'));
  await world.deploy(stack('v2'), 0);
  world.cluster.run((tx) => pauseRollout(tx, { service: 'web', by: 'ada' }));
  await world.pass(10);
  expect(world.all('shop')[0]?.waitsFor).toBeUndefined();
  await world.pass();
  expect(world.all('shop')[0]).toMatchObject({ state: 'inProgress', waitsFor: 'resume' });
  world.cluster.run((tx) => resumeRollout(tx, { service: 'web', by: 'ada' }));
  await world.pass();
  expect([world.states('shop')[0], world.all('shop')[0]?.waitsFor]).toEqual(['live', undefined]);
});

test('a deployment that only adds replicas is not live before they run, and has a deadline', async () => {
  const world = new Fixture();
  const task = (image: string) => ({ container: { image }, placement: { maxReplicasPerNode: 1 } });
  await world.deploy([spec('', { task: task('v1') })], 10);
  await world.deploy([spec('', { task: task('v2') })], 30);
  const deadlineAtMs = world.cluster.nowMs + 600_000;
  await world.deploy([spec('', { task: task('v2'), mode: { type: 'replicated', replicas: 3 } })]);
  expect(world.states('shop')).toEqual(['inProgress', 'live', 'superseded']);
  expect(world.all('shop')[0]?.pending?.[0]?.deadlineAtMs).toBeCloseTo(deadlineAtMs, -4);
  await world.pass(520);
  expect(world.all('shop')[0]).toMatchObject({ state: 'failed', failure: { isOverdue: true } });
});

test('a resumed update has no result before its deployment has one', async () => {
  const world = new Fixture();
  const result = () =>
    world.ports.view((tx) =>
      serviceResult(tx, tx.byName('service', 'web')!, { isUpdating: true }, world.cluster.nowMs),
    ).state;
  await world.release(spec('v1'), 10);
  await world.release(spec('crash'), 30);
  world.cluster.images.delete('crash');
  world.cluster.run((tx) => resumeRollout(tx, { service: 'web', by: 'ada' }));
  expect([world.states()[0], result()]).toEqual(['failed', 'inProgress']);
  await world.pass(1);
  world.loop.stop();
  await world.pass();
  expect(result()).toBe('inProgress');
  world.loop.start();
  await world.pass(1);
  expect([world.states()[0], result()]).toEqual(['live', 'live']);
});
