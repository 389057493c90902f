import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Client } from '@skep/contract';
import type { ProjectQuota } from '@skep/model';

import { ProjectFixture } from './project-fixture.ts';
import type { TestApiServer } from './test-api-server.ts';

const fixture = new ProjectFixture();
const { cluster } = fixture;
let server: TestApiServer;
let api: Client;

beforeAll(async () => {
  server = (await fixture.start([])).leader;
  api = server.local();
});

afterAll(() => fixture.stop());

async function newProject(project: string, quota: ProjectQuota): Promise<{ readonly project: string }> {
  await api.call('createProject', { body: { name: project } });
  await api.call('setProjectQuota', { params: { project }, body: { quota } });
  return { project };
}

const composeOf = (replicas: Record<string, number>): string =>
  `services:\n${Object.entries(replicas)
    .map(([name, count]) => `  ${name}:\n    image: app:1\n    deploy:\n      replicas: ${String(count)}\n`)
    .join('')}`;

const deploy = (stack: string, replicas: Record<string, number>): Promise<unknown> =>
  api.call('deployStack', { params: { stack }, body: { source: composeOf(replicas) } });

test('only an administrator changes a quota, and the audit log has the values', async () => {
  const params = await newProject('audited', { tasks: 2 });
  const deployer = server.client(await server.bearer('deployer'));
  await expect(
    deployer.call('setProjectQuota', { params: { project: 'default' }, body: { quota: {} } }),
  ).rejects.toMatchObject({ code: 'permission_denied' });
  expect(await deployer.call('getProjectQuota', { params: { project: 'default' } })).toMatchObject({
    quota: {},
  });
  const { etag } = await api.call('getProjectQuota', { params });
  const raise = (): Promise<unknown> =>
    api.call('setProjectQuota', { params, body: { quota: { tasks: 3 }, etag } });
  await raise();
  await expect(raise()).rejects.toMatchObject({ code: 'version_conflict' });
  expect(cluster.store.historyAfter(0).map(({ record }) => record)).toContainEqual(
    expect.objectContaining({
      action: 'projectQuota.set',
      changes: [{ kind: 'project', name: 'audited', path: 'quota.tasks', before: '2', after: '3' }],
    }),
  );
});

test('a member reads the quota of their project and is bound by it, but cannot change it', async () => {
  const [own, other] = [await newProject('own', { tasks: 1 }), await newProject('other', { tasks: 1 })];
  const member = fixture.follower.client(await fixture.signIn('ada', 'none'));
  await fixture.bind('own', 'ada', 'admin');
  const deployOwn = (web: number): Promise<unknown> =>
    member.call('deployStack', { params: { stack: 'shop' }, body: { source: composeOf({ web }) } });
  await deployOwn(1);
  await expect(deployOwn(2)).rejects.toThrow('exceeds the quota of project own');
  expect(await member.call('getProjectQuota', { params: own })).toMatchObject({
    quota: { tasks: 1 },
    usage: { tasks: 1 },
  });
  await expect(member.call('getProjectQuota', { params: other })).rejects.toMatchObject({
    code: 'permission_denied',
  });
  await expect(member.call('setProjectQuota', { params: own, body: { quota: {} } })).rejects.toMatchObject({
    code: 'permission_denied',
  });
});

test('a plan lists every violation, and the deploy changes nothing', async () => {
  const params = await newProject('planned', { tasks: 2, registries: ['registry.test'] });
  const source = composeOf({ web: 2, db: 1 });
  const { blockers } = await api.call('createPlan', {
    body: { kind: 'stack', name: 'planned--shop', source },
  });
  expect(blockers.map(({ line, message }) => [line, /quota|registry/.exec(message)?.[0]])).toEqual([
    [3, 'registry'],
    [7, 'registry'],
    [undefined, 'quota'],
  ]);
  await expect(deploy('planned--shop', { web: 2, db: 1 })).rejects.toThrow('raises the usage from 0 to 3');
  expect((await api.call('getProjectQuota', { params })).usage.tasks).toBe(0);
});

test('default limits are neither a change nor drift at the next deploy', async () => {
  const params = await newProject('limits', { nanoCpus: 2e9, defaultLimits: { nanoCpus: 1e9 } });
  await deploy('limits--shop', { web: 2 });
  expect((await api.call('getProjectQuota', { params })).usage.nanoCpus).toBe(2e9);
  const body = { kind: 'stack', name: 'limits--shop', source: composeOf({ web: 2 }) } as const;
  const { op, drift } = (await api.call('createPlan', { body })).actions.find(
    ({ kind }) => kind === 'service',
  )!;
  expect({ op, drift }).toEqual({ op: 'keep', drift: undefined });
});

test('a deploy in several entries is admitted as one change', async () => {
  const params = await newProject('large', { tasks: 110 });
  const services = (prefix: string, length: number): Record<string, number> =>
    Object.fromEntries(Array.from({ length }, (_, index) => [`${prefix}${String(index)}`, 1]));
  await expect(deploy('large--shop', services('a', 210))).rejects.toThrow(/^the change exceeds/);
  await deploy('large--shop', services('a', 110));
  await deploy('large--shop', services('b', 110));
  expect((await api.call('getProjectQuota', { params })).usage.tasks).toBe(110);
});
