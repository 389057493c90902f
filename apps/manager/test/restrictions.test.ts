import { afterAll, beforeAll, expect, test } from 'vitest';

import { MANAGER_LEVEL } from '@skep/model';

import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const cluster = new FakeCluster(1);
let server: TestApiServer;

beforeAll(async () => {
  server = await TestApiServer.start(cluster.first);
  cluster.commit((tx) => {
    const node = tx.get('node', cluster.first.nodeId)!;
    tx.update('node', { ...node, manager: { ...node.manager!, level: MANAGER_LEVEL } });
  });
});

afterAll(() => server.stop());

const FROM = 'skep.network.allow-from';
const file = (stack: string, db: object) => ({
  params: { stack },
  body: { source: JSON.stringify({ services: { db: { image: 'app', ...db } } }) },
});

test('a plan names the restriction that a file removes', async () => {
  await server.local().call('deployStack', file('a', { 'x-skep': { network: { 'allow-from': 'none' } } }));
  const { actions } = await server.local().call('planStack', file('a', {}));
  expect(actions.flatMap(({ effects = [] }) => effects.map(({ message }) => message))).toEqual([
    'The restriction network.allow-from will be removed.',
  ]);
});

test('a manual restriction stays with a notice, until an update with a version removes it', async () => {
  const client = server.local();
  const params = { service: 'b_db' };
  const remedy = `swarm service update --label-rm ${FROM} b_db`;
  await client.call('deployStack', file('b', {}));
  const { spec } = await client.call('getService', { params });
  await client.call('patchService', { params, body: { labels: { [FROM]: 'none' } } });

  const plan = await client.call('planStack', file('b', { environment: { A: '1' } }));
  expect(plan.warnings).toMatchObject([
    { code: 'restriction_kept', message: expect.stringContaining(remedy) },
  ]);
  expect(plan.actions.flatMap(({ drift = [] }) => drift.map(({ path }) => path))).toEqual([`labels.${FROM}`]);

  const blind = await client.call('putService', { params, body: spec });
  expect(blind.warnings?.join()).toContain(remedy);
  expect(blind.item.spec.labels?.[FROM]).toBe('none');

  const edited = await client.call('putService', {
    params,
    query: { version: blind.item.version },
    body: spec,
  });
  expect(edited.item.spec.labels?.[FROM]).toBeUndefined();
});

test('a deploy reports that it keeps a rotated secret, and no response has a digest of the old value', async () => {
  const client = server.local();
  const secrets = { pw: { content: 'revoked' } };
  const body = { source: JSON.stringify({ secrets, services: { db: { image: 'app', secrets: ['pw'] } } }) };
  const params = { secret: 'c_pw' };
  await client.call('deployStack', { params: { stack: 'c' }, body });
  const { item } = await client.call('rotateSecret', { params, body: { data: 'Yg==', services: ['c_db'] } });
  const { plan } = await client.call('deployStack', { params: { stack: 'c' }, body });
  expect(plan.warnings).toMatchObject([{ code: 'rotation_kept', path: 'c_pw' }]);
  const kept = await client.call('getSecret', { params });
  expect(kept.id).toBe(item.id);
  expect(JSON.stringify([item, kept])).not.toContain('Digest');
});
