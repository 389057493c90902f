import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const PASSWORD = 'hunter2-is-secret';
const credentials = { username: 'ada', password: PASSWORD };
const WEB = {
  name: 'web',
  task: { container: { image: 'registry.example.com/web' } },
  mode: { type: 'replicated' as const, replicas: 1 },
};

let cluster: FakeCluster;
let server: TestApiServer;

beforeAll(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first);
});

afterAll(async () => {
  await server.stop();
});

test('only administrators store registry credentials, and no response contains the password', async () => {
  const admin = server.client(await server.bearer('admin'));
  const viewer = server.client(await server.bearer('viewer'));
  const deployer = server.client(await server.bearer('deployer'));
  const body = { registry: 'registry.example.com', repositories: 'team', credentials };
  await expect(deployer.call('createRegistryLogin', { body })).rejects.toMatchObject({
    code: 'permission_denied',
  });
  const { item } = await admin.call('createRegistryLogin', { body });
  expect(item).toMatchObject({ username: 'ada', repositories: 'team' });
  const created = await deployer.call('createService', { body: { ...WEB, registryLogin: credentials } });
  const listed = await viewer.call('listRegistryLogins', {});
  expect(listed.items.map(({ serviceId, username }) => [serviceId, username])).toEqual([
    [created.item.id, 'ada'],
    [undefined, 'ada'],
  ]);
  const service = await viewer.call('getService', { params: { service: 'web' } });
  const history = cluster.first.historyAfter(0);
  expect(history.map(({ record }) => record)).toContainEqual(
    expect.objectContaining({ action: 'registryLogin.create', detail: 'as ada' }),
  );
  expect(JSON.stringify([item, created, listed, service, history])).not.toContain(PASSWORD);
  await admin.call('removeRegistryLogin', { params: { login: item.id } });
  await admin.call('removeService', { params: { service: 'web' } });
  expect((await viewer.call('listRegistryLogins', {})).items).toEqual([]);
});

test('an update without credentials keeps those of the service', async () => {
  const admin = server.client(await server.bearer('admin'));
  await admin.call('createService', { body: { ...WEB, registryLogin: credentials } });
  await admin.call('putService', { params: { service: 'web' }, body: { ...WEB, labels: { a: 'b' } } });
  expect(cluster.first.view((tx) => tx.list('login'))).toMatchObject([{ credentials }]);
  const registryLogin = { username: 'ada', password: 'next' };
  await admin.call('putService', { params: { service: 'web' }, body: { ...WEB, registryLogin } });
  expect(cluster.first.view((tx) => tx.list('login'))).toMatchObject([{ credentials: registryLogin }]);
  expect(cluster.first.historyAfter(0).map(({ record }) => record)).toContainEqual(
    expect.objectContaining({ action: 'service.update', detail: 'with registry credentials: labels' }),
  );
});

test('requires either credentials or a credential helper, given by name', async () => {
  const admin = server.client(await server.bearer('admin'));
  const set = (more: object): Promise<unknown> =>
    admin.call('createRegistryLogin', { body: { registry: 'registry.example.com', ...more } });
  await expect(set({})).rejects.toThrow('either credentials or');
  await expect(set({ credentials, helper: 'ecr-login' })).rejects.toThrow('either credentials or');
  await expect(set({ helper: '../../bin/sh' })).rejects.toThrow('docker-credential-NAME');
});
