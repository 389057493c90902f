import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Client } from '@skep/contract';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster();
let server: TestApiServer;
let api: Client;

beforeAll(async () => {
  server = await TestApiServer.start(cluster.first);
  api = server.local();
});

afterAll(() => server.stop());

const deploy = (stack: string, source: string) =>
  api.call('deployStack', { params: { stack }, body: { source } });
const get = (deployment = '') => api.call('getDeployment', { params: { deployment } });

test('records each change with its cause, and without sensitive values', async () => {
  const source = (tag: string) =>
    `services: {db: {image: db}, web: {image: "web:${tag}", command: [PLANTED${tag}], environment: {A: x, KEY: PLANTED${tag}}}}`;
  const service = { params: { service: 'shop_web' } };
  await deploy('shop', source('1'));
  const { deploymentId, item } = await deploy('shop', source('2'));
  expect(item.deployment).toMatchObject({ id: deploymentId, revision: 2, state: 'inProgress' });
  expect((await get(deploymentId?.slice(0, 8))).changes[0]?.fields).toEqual([
    { path: 'task.container.args' },
    { path: 'task.container.env.KEY' },
    { path: 'task.container.image', before: 'web:1', after: 'web:2' },
  ]);
  await api.call('deployStack', { params: { stack: 'shop' }, body: { revision: 1 } });
  await api.call('scaleService', { ...service, body: { replicas: 3 } });
  const restarted = await api.call('restartService', service);
  expect((await get('shop_web')).id).toBe(restarted.item.deploymentId);

  const first = await api.call('listDeployments', { query: { service: 'shop_web', limit: 2 } });
  const rest = await api.call('listDeployments', { query: { stack: 'shop', cursor: first.next } });
  expect([...first.items, ...rest.items].map(({ trigger }) => trigger)).toEqual([
    'restart',
    'rollback',
    'manual',
    'manual',
  ]);
  expect(JSON.stringify(cluster.first.view((tx) => tx.list('deployment')))).not.toContain('PLANTED');
  await expect(get('nothing')).rejects.toThrow('deployment nothing not found');
});

test.each([2, 130])('a rotation records a deployment for each of %i services', async (count) => {
  const name = `key${String(count)}`;
  const names = Array.from({ length: count }, (_, index) => `s${String(index)}`);
  await api.call('createSecret', { body: { name, data: 'YQ==' } });
  const services = names.map((each) => `${each}: {image: web, secrets: [${name}]}`).join();
  await deploy(name, `secrets: {${name}: {external: true}}\nservices: {${services}}`);
  const body = { data: 'Yg==', services: names.map((each) => `${name}_${each}`) };
  const rotated = await api.call('rotateSecret', { params: { secret: name }, body });
  const { items } = await api.call('listDeployments', { query: { stack: name, kind: 'service' } });
  expect(items.map(({ trigger }) => trigger)).toEqual(Array(count).fill('rotation'));
  expect(new Set(rotated.services.map(({ deploymentId }) => deploymentId))).toEqual(
    new Set(items.map(({ id }) => id)),
  );
});
