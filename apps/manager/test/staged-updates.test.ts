import type { Client } from '@skep/contract';
import type { Service } from '@skep/model';
import { applyStageDecision } from '@skep/orchestrator/features/canary/staged-update';
import { putToSleep } from '@skep/orchestrator/features/sleep/sleep';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster(2);
let leader: TestApiServer;
let follower: TestApiServer;
let admin: Client;
let operator: Client;
let viewer: Client;

beforeAll(async () => {
  leader = await TestApiServer.start(cluster.managers[0]!);
  follower = await TestApiServer.start(cluster.managers[1]!);
  admin = leader.local();
  operator = follower.client(await leader.bearer('operator'));
  viewer = follower.client(await leader.bearer('viewer'));
});

afterAll(() => Promise.all([leader.stop(), follower.stop()]));

const stored = (name: string): Service => cluster.first.view((tx) => tx.byName('service', name)!);

function deploy(stack: string, settings: object, image = 'app:1', more = {}) {
  const domain = { hosts: [`${stack}.example`, `next.${stack}.example`], port: 80 };
  const web = { image, deploy: { replicas: 2 }, 'x-skep': { domain, ...settings } };
  const source = JSON.stringify({ services: { web, ...more } });
  return admin.call('deployStack', { params: { stack }, body: { source } });
}

/** Adds a task of the current revision. It has no node, so the leader does not advance a step for it. */
function addTask(name: string, slot: number): void {
  const { id: serviceId, spec, specVersion } = stored(name);
  cluster.commit((tx) =>
    tx.create('task', {
      id: `${name}-${String(specVersion)}-${String(slot)}`,
      serviceId,
      serviceName: name,
      slot,
      spec: spec.task,
      specVersion,
      status: { state: 'running', atMs: 0, message: 'started' },
      startedAtMs: 0,
      desiredState: 'running',
      networks: [],
    }),
  );
}

/** Starts a staged update of a stack whose first revision has served. */
async function startUpdate(stack: string, update: object): Promise<{ readonly service: string }> {
  const service = `${stack}_web`;
  await deploy(stack, { update });
  [1, 2].forEach((slot) => addTask(service, slot));
  await deploy(stack, { update }, 'app:2');
  return { service };
}

/** Returns the audit entries and the events of a service that have one of the actions. */
const recordsOf = (name: string, ...actions: string[]) =>
  cluster.first
    .historyAfter(0)
    .map(({ record }) => record)
    .filter((record) => 'action' in record && actions.includes(record.action))
    .filter((record) => 'target' in record && record.target.name === name);

test('every manager shows a viewer the step of a canary, and its traffic once it has a share', async () => {
  const params = await startUpdate('shop', { strategy: 'canary', steps: [20, 60], 'min-requests': 7 });
  const first = (await viewer.call('getRollout', { params })).stage;
  expect(first).toMatchObject({
    strategy: 'canary',
    steps: [20, 60, 100],
    weight: 0,
    target: 20,
    waitsFor: 'tasks',
    tasks: { ready: 0, desired: 1 },
  });
  expect(first).not.toHaveProperty('analysis');

  addTask(params.service, 1);
  const { id, stagedUpdate } = stored(params.service);
  cluster.commit((tx) =>
    tx.patch('service', id, { stagedUpdate: { ...stagedUpdate!, weight: 20, waitsFor: 'duration' } }),
  );
  expect((await viewer.call('getRollout', { params })).stage).toMatchObject({
    tasks: { ready: 1, desired: 1 },
    analysis: { minRequests: 7, canary: { responses: 0, errors: 0 }, lastGood: { responses: 0, errors: 0 } },
  });

  await operator.call('rollbackService', { params, body: {} });
  expect(await viewer.call('getRollout', { params })).toEqual({ stage: null });
});

test('an operator promotes an update, which is audited, and a viewer cannot', async () => {
  const params = await startUpdate('blog', { strategy: 'blue-green', 'test-domain': 'next.blog.example' });
  await expect(viewer.call('promoteRollout', { params })).rejects.toMatchObject({
    code: 'permission_denied',
  });
  await expect(operator.call('promoteRollout', { params, query: { version: 1 } })).rejects.toMatchObject({
    code: 'version_conflict',
  });
  expect(stored(params.service).stagedUpdate).not.toHaveProperty('promotedBy');

  const { item } = await operator.call('promoteRollout', { params });
  const { promotedBy } = item.stagedUpdate ?? {};
  expect(promotedBy).toMatch(/^token:/);
  expect(recordsOf(params.service, 'service.promote', 'rollout.promoted')).toEqual(
    expect.arrayContaining([
      expect.objectContaining({
        type: 'audit',
        outcome: 'ok',
        actor: expect.objectContaining({ name: promotedBy }),
      }),
      expect.objectContaining({ type: 'event', message: `update promoted by ${promotedBy ?? ''}` }),
    ]),
  );
  // The new tasks are not ready, so the traffic stays where it is.
  expect((await viewer.call('getRollout', { params })).stage).toMatchObject({
    weight: 0,
    testDomain: 'next.blog.example',
  });
});

test('a repeated promotion changes nothing, and sends no second event', async () => {
  const params = await startUpdate('twice', { strategy: 'canary' });
  const { stagedUpdate } = (await operator.call('promoteRollout', { params })).item;
  expect((await admin.call('promoteRollout', { params })).item.stagedUpdate).toEqual(stagedUpdate);
  expect(recordsOf(params.service, 'rollout.promoted')).toHaveLength(1);
});

test.each([
  ['kept', 600_000, expect.objectContaining({ waitsFor: 'cleanup', weight: 100 })],
  ['released', 0, null],
])(
  'after the switch, the progress is shown only while the old tasks are kept: %s',
  async (stack, keepMs, stage) => {
    const params = await startUpdate(stack, { strategy: 'blue-green' });
    cluster.commit((tx) => applyStageDecision(tx, stored(params.service), { type: 'switch', keepMs }));
    expect(await viewer.call('getRollout', { params })).toEqual({ stage });
  },
);

test('an operator wakes all services of a stack, which is audited, and a viewer cannot', async () => {
  const names = ['idle_web', 'idle_db'];
  await deploy('idle', { sleep: '1m' }, 'app:1', { db: { image: 'db:1', 'x-skep': { sleep: '1m' } } });
  cluster.commit((tx) => putToSleep(tx, names.map(stored)));
  const params = { service: 'idle_db' };
  await expect(viewer.call('wakeService', { params })).rejects.toMatchObject({ code: 'permission_denied' });
  expect(await viewer.call('getService', { params })).toHaveProperty('sleeping');

  expect((await operator.call('wakeService', { params })).item).not.toHaveProperty('sleeping');
  expect(names.map((name) => stored(name).sleeping)).toEqual([undefined, undefined]);
  expect(recordsOf('idle_db', 'service.wake')).toContainEqual(expect.objectContaining({ outcome: 'ok' }));
  await expect(operator.call('wakeService', { params })).resolves.toHaveProperty('item.spec.name', 'idle_db');
});

test('a service without a strategy or the sleep label is neither promoted nor woken', async () => {
  await deploy('plain', {});
  const params = { service: 'plain_web' };
  expect(await viewer.call('getRollout', { params })).toEqual({ stage: null });
  await expect(operator.call('promoteRollout', { params })).rejects.toMatchObject({
    code: 'failed_precondition',
    message: expect.stringContaining('no canary or blue-green update in progress'),
  });
  await expect(operator.call('wakeService', { params })).rejects.toMatchObject({
    code: 'failed_precondition',
    message: expect.stringContaining('no label skep.sleep'),
  });
  for (const operation of ['getRollout', 'promoteRollout', 'wakeService'] as const) {
    await expect(operator.call(operation, { params: { service: 'absent' } })).rejects.toMatchObject({
      code: 'not_found',
    });
  }
});

test('a service of a stopped stack is not woken', async () => {
  await deploy('off', { sleep: '1m' });
  await admin.call('stopStack', { params: { stack: 'off' } });
  await expect(operator.call('wakeService', { params: { service: 'off_web' } })).rejects.toMatchObject({
    code: 'failed_precondition',
    message: expect.stringContaining('stopped'),
  });
});
