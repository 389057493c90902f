import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import type { Client } from '@skep/contract';
import { GitServer } from '@skep/controlplane/testing';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

// The tests use real git, and each builds on the previous one.
vi.setConfig({ testTimeout: 120_000 });

const WEB = 'services:\n  web:\n    image: web:${TAG:-1}\n';
const LOGIN = 'PLANTED-user:PLANTED-token';
const params = { repository: 'team' };

const server = new GitServer();
const cluster = new FakeCluster(2);
let leader: TestApiServer;
let follower: TestApiServer;
let admin: Client;
let deployer: Client;

beforeAll(async () => {
  await server.start();
  server.login = LOGIN;
  server.commit({ 'apps/web.yaml': WEB, 'apps/wiki/compose.yaml': WEB, 'apps/bad.yml': 'services: [' });
  leader = await TestApiServer.start(cluster.first);
  follower = await TestApiServer.start(cluster.managers[1]!);
  admin = leader.client(await leader.bearer('admin'));
  deployer = follower.client(await leader.bearer('deployer'));
  await admin.call('createSecret', { body: { name: 'repo', data: Buffer.from(LOGIN).toString('base64') } });
});

afterAll(async () => {
  await Promise.all([leader.stop(), follower.stop()]);
  server.stop();
});

const add = (settings: object) =>
  admin.call('createTemplateRepository', { body: { name: 'team', url: server.address(), ...settings } });

test('stores nothing if the repository cannot be fetched or has no templates', async () => {
  await expect(add({})).rejects.toThrow('requires authentication');
  await expect(add({ secret: 'repo' })).rejects.toThrow('has no templates at its root');
  await expect(add({ url: 'templates' })).rejects.toMatchObject({ fields: [{ path: 'url' }] });
  await expect(add({ path: '../apps' })).rejects.toMatchObject({ fields: [{ path: 'path' }] });
  expect((await deployer.call('listTemplateRepositories')).items).toEqual([]);
});

test('a deployer lists the templates and problems, without credentials', async () => {
  await add({ url: server.address().replace('//', '//PLANTED-user@'), path: 'apps/', secret: 'repo' });
  await expect(add({})).rejects.toMatchObject({ code: 'already_exists' });
  const { items } = await deployer.call('listTemplateRepositories');
  expect(items).toMatchObject([
    {
      url: server.address(),
      templates: [{ name: 'team/web', questions: [{ name: 'TAG', fallback: '1' }] }, { name: 'team/wiki' }],
      problems: [{ file: 'apps/bad.yml' }],
    },
  ]);
  const [clusterView, audit] = [await deployer.call('getCluster'), cluster.first.historyAfter(0)];
  expect(JSON.stringify([items, clusterView, audit])).not.toContain('PLANTED');
  expect(JSON.stringify(audit)).toMatch(/to read template repository team.*templateRepository\.create/);
});

test('a refresh finds a new commit, and a failed one keeps the templates', async () => {
  const id = server.commit({ 'apps/bad.yml': WEB });
  const { item } = await deployer.call('refreshTemplateRepository', { params });
  expect([item.commit?.id, item.templates.length, item.problems]).toEqual([id, 3, []]);
  server.login = 'ann:other';
  const { item: failed } = await deployer.call('refreshTemplateRepository', { params });
  expect(failed).toEqual({ ...item, error: expect.stringContaining('rejected the credentials') as unknown });
});

test('removing the last repository removes the field from the cluster object', async () => {
  await expect(admin.call('removeTemplateRepository', { params: { repository: 'taem' } })).rejects.toThrow(
    'did you mean team?',
  );
  await admin.call('removeTemplateRepository', { params });
  expect(cluster.first.view((tx) => tx.cluster())).not.toHaveProperty('templateRepositories');
});

test('a member of a project sees the templates, but not the name of their secret', async () => {
  await admin.call('createSecret', {
    body: { name: 'hidden-login', data: Buffer.from(LOGIN).toString('base64') },
  });
  server.login = LOGIN;
  server.commit({ 'apps/web.yaml': WEB });
  await add({ name: 'private', path: 'apps', secret: 'hidden-login' });
  await admin.call('createProject', { body: { name: 'staging' } });
  const body = { name: 'ci', role: 'deployer', project: 'staging', days: 1 };
  const member = leader.client({
    authorization: `Bearer ${(await leader.local().call('createToken', { body })).token}`,
  });
  const read = async (client: Client): Promise<string> =>
    JSON.stringify([
      await client.call('refreshTemplateRepository', { params: { repository: 'private' } }),
      await client.call('listTemplateRepositories'),
    ]);
  expect(await read(member)).toContain('private/web');
  expect(await read(member)).not.toContain('hidden-login');
  cluster.commit((tx) => tx.remove('secret', tx.byName('secret', 'hidden-login')!.id));
  expect(await read(admin)).toMatch(/"error":"[^}]*hidden-login/);
  expect(await read(member)).not.toContain('hidden-login');
});
