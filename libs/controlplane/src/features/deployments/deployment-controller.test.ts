import { STACK_LABEL, type ServiceSpec } from '@skep/model';
import { currentDeployment } from '@skep/orchestrator/core/commands/deployments';
import { resumeRollout } from '@skep/orchestrator/features/rollouts/rollout';
import { removeService, rollbackService, scaleService } from '@skep/orchestrator/features/services/service';
import { removeStack } from '@skep/orchestrator/features/stacks/stack';
import { expect, test, vi } from 'vitest';

import { aSpec } from '../../cluster/loops/testing/mini-cluster.ts';
import { conditionsOf } from '../notifications/testing/conditions-of.ts';
import { GitAttempt } from './git-attempt.ts';
import { Fixture, JOB, actor, once, spec } from './testing/fixture.ts';

/** Returns the code and the deployment of each notification about a rollout. */
const noticesOf = ({ cluster }: Fixture): unknown[] =>
  conditionsOf(cluster.view, cluster.nowMs)
    .conditions.filter(({ kind }) => kind === 'rollout')
    .map(({ reason }) => [reason.code, reason.params['deployment']]);

test('a deployment stays live until the next one is, and scaling is none', async () => {
  const world = new Fixture();
  await world.release(spec('v1'), 3);
  expect(world.states()).toEqual(['inProgress']);
  await world.pass(3);
  await world.release(spec('v2'), 1);
  await world.release(spec('v3'), 1);
  world.change((tx) => scaleService(tx, { service: 'web', replicas: 3 }));
  expect(world.states()).toEqual(['inProgress', 'superseded', 'live']);
  await world.pass();
  expect(world.states()).toEqual(['live', 'superseded', 'superseded']);
  expect(world.all().map(({ phases }) => phases[0]?.state)).toEqual(['complete', 'cancelled', 'complete']);
  expect(noticesOf(world)).toEqual([['service.updated', world.all()[0]?.id]]);
});

const nowhere = { container: { image: 'v2' }, placement: { constraints: ['node.id==none'] } };
const BAD: [string, ServiceSpec][] = [
  ['crashes', spec('crash')],
  ['crashes and is not restarted', spec('', { task: once('crash') })],
  ['crashes and continues', spec('crash', { update: { failureAction: 'continue', order: 'start-first' } })],
  ['has no image', spec('missing')],
  ['has no node', spec('', { task: nowhere, labels: { 'skep.update.deadline': '30s' } })],
  ['crashes on every node', spec('crash', { mode: { type: 'global' } })],
  ['is a job that fails', spec('', { mode: JOB, task: once('crash') })],
];

test.each(BAD)('a first deploy that %s has failed, and then writes nothing', async (_title, bad) => {
  const world = new Fixture();
  await world.release(bad, 150);
  const [failed] = world.all();
  expect(failed).toMatchObject({ state: 'failed', failure: { service: 'web', phase: 'rollout' } });
  expect(noticesOf(world)).toEqual([['deployment.failure', failed?.id]]);
  await world.pass();
  expect(world.all()).toEqual([failed]);
});

test.each(BAD)('an update that %s has failed, with one notification', async (_title, bad) => {
  const world = new Fixture();
  await world.release(spec(bad.mode === JOB ? 'migrate' : 'v1', { mode: bad.mode }), 30);
  await world.release(bad);
  expect(world.states()).toEqual(['failed', 'live']);
  expect(noticesOf(world)).toEqual([[expect.not.stringContaining('updated'), world.all()[0]?.id]]);
});

test.each([
  ['a first deploy', 'missing', false],
  ['an update', 'missing', true],
  ['a resumed update', 'crash', true],
])('%s that heals becomes live', async (_title, image, isUpdate) => {
  const world = new Fixture();
  await (isUpdate && world.release(spec('v1'), 10));
  await world.release(spec(image), 150);
  expect(world.states()[0]).toBe('failed');
  world.cluster.images.delete(image);
  if (image === 'crash') {
    world.cluster.run((tx) => resumeRollout(tx, { service: 'web', by: 'ada' }));
  }
  await world.pass(400);
  expect(world.all()[0]).toMatchObject({ state: 'live', phases: [{ state: 'complete' }] });
  expect(world.all()[0]?.failure).toBeUndefined();
});

test.each([false, true])('an automatic rollback keeps its cause (without a leader: %s)', async (isAbsent) => {
  const world = new Fixture();
  await world.release(spec('v1'), 10);
  world.loop[isAbsent ? 'stop' : 'start']();
  await world.release(spec('crash', { update: { failureAction: 'rollback' } }));
  world.loop.start();
  await world.pass(1);
  expect(world.states()).toEqual(['rolledBack', 'live']);
  const { failure, phases } = world.all()[0]!;
  expect(failure?.message).toMatch(/^web\.\d: task: non-zero exit/);
  expect(phases).toMatchObject([{ state: 'failed', taskIds: [failure?.taskId] }]);
});

test('a failure stays one after the next release, and is rolled back after a rollback', async () => {
  const world = new Fixture();
  for (const image of ['v1', 'missing', 'crash']) {
    await world.release(spec(image), 20);
  }
  world.change((tx) => rollbackService(tx, { service: 'web' }), 'rollback');
  await world.pass();
  expect(world.states()).toEqual(['live', 'rolledBack', 'failed', 'superseded']);
  expect(world.all()[2]?.failure?.retryUntilMs).toBeUndefined();
});

test.each([
  ['missing', 20],
  ['missing', 40],
  ['migrate', 20],
])(
  'a deploy of the migration %s, %i s after one has failed, gets a full deadline',
  async (image, seconds) => {
    const world = new Fixture();
    const stack = (migration: string, web: string): ServiceSpec[] => [
      spec(web, { labels: { 'skep.after': 'migrate:completed', 'skep.update.deadline': '30s' } }),
      { name: 'migrate', mode: JOB, task: once(migration) },
    ];
    await world.deploy(stack('migrate', 'v1'));
    await world.deploy(stack('missing', 'v2'), seconds);
    world.cluster.images.set('missing', { endsAs: 'complete', runsMs: 20_000 });
    await world.deploy(stack(image, 'v2'));
    expect(world.states('shop')).toEqual(['live', 'failed', 'superseded']);
  },
);

test.each([JOB, { type: 'replicated', replicas: 1 } as const])(
  'a $type dependency is the migration phase',
  async (mode) => {
    const world = new Fixture();
    const stack = (migration: string, image: string): ServiceSpec[] => [
      spec(image, { labels: { 'skep.after': 'migrate:completed' } }),
      { name: 'migrate', mode, task: once(migration) },
    ];
    await world.deploy(stack('migrate', 'v1'));
    const [migration, rollout] = world.all('shop')[0]!.phases;
    expect(migration).toMatchObject({ name: 'migration', state: 'complete', taskIds: [expect.any(String)] });
    expect(Math.floor((migration!.endedAtMs! - migration!.startedAtMs) / 1000)).toBe(20);
    expect(rollout?.startedAtMs).toBeGreaterThanOrEqual(migration!.endedAtMs!);

    await world.deploy(stack('crash', 'v2'));
    expect(world.all('shop')[0]).toMatchObject({
      failure: { phase: 'migration', service: 'migrate' },
      phases: [{ name: 'migration', state: 'failed', taskIds: [expect.any(String)] }],
    });
    await world.deploy(stack('crash', 'v2'));
    expect(world.states('shop')).toEqual(['failed', 'failed', 'live']);
    await world.deploy(stack('migrate', 'v2'));
    expect(world.states('shop')).toEqual(['live', 'failed', 'failed', 'superseded']);
  },
);

test('a stack shows the failed update of one service until its next deploy', async () => {
  const world = new Fixture();
  const current = () => world.ports.view((tx) => currentDeployment(tx, 'shop', tx.list('service')));
  const labels = { [STACK_LABEL]: 'shop' };
  await world.deploy([spec('v1')], 10);
  await world.release(spec('v2', { labels }), 20);
  await world.release(spec('crash', { labels }), 20);
  expect(current()).toMatchObject({ kind: 'service', state: 'failed' });
  await world.deploy([spec('v3')]);
  expect(current()).toMatchObject({ kind: 'stack', state: 'live' });
  expect(world.states()).toEqual(['failed', 'superseded']);
});

test('a large stack lists its failure, and costs only as much as its change', async () => {
  const world = new Fixture();
  const idle = Array.from({ length: 150 }, (_, index) => aSpec(`s${String(index)}`, 0));
  await world.deploy([...idle, spec('', { task: once('crash') })], 10);
  expect(world.all('shop')[0]).toMatchObject({ counts: { live: 150, failed: 1 }, omittedChanges: 50 });
  expect(world.all('shop')[0]?.changes.at(-1)).toMatchObject({ name: 'web', state: 'failed' });
  await world.deploy([...idle, spec('v2')], 20);
  expect(world.all('shop')[0]?.counts).toEqual({ live: 1 });
  const view = vi.spyOn(world.ports, 'view');
  await world.pass();
  expect(view).not.toHaveBeenCalled();
  world.cluster.run((tx) => removeStack(tx, 'shop'));
  await world.pass(1);
  expect(world.all('shop')).toEqual([]);
});

test('retention keeps the live deployment, and ends with the service', async () => {
  const world = new Fixture();
  await world.release(spec('v1'), 10);
  for (let attempt = 0; attempt < 12; attempt += 1) {
    await world.release(spec('missing', { labels: { attempt: String(attempt) } }), 2);
  }
  expect(world.states()).toEqual([...Array<string>(10).fill('failed'), 'live']);
  world.cluster.run((tx) => removeService(tx, 'web'));
  await world.release(spec('v1'), 10);
  expect(world.states()).toEqual(['live']);
});

test('a build fails when the leader changes, and its record expires without a stack', async () => {
  const world = new Fixture();
  const attempt = new GitAttempt(world.ports, 'shop', actor, new AbortController().signal);
  attempt.commit = { id: 'a', subject: '' };
  attempt.startBuilds(false);
  await world.pass();
  expect(world.states('shop')).toEqual(['inProgress']);
  world.loop.stop();
  world.loop.start();
  await world.pass(1);
  expect(noticesOf(world)).toEqual([['deployment.failure', attempt.id]]);
  world.cluster.nowMs += 25 * 3_600_000;
  await world.pass(1);
  expect(world.all('shop')).toEqual([]);
});

test('a deployment without replicas does not wait for its deferred pre_start steps', async () => {
  const world = new Fixture();
  const task = { container: { image: 'v1', hooks: { preStart: [{ image: 'migrate' }] } } };
  await world.release(aSpec('web', 0, { task }), 10);
  expect(world.states()).toEqual(['live']);
});
