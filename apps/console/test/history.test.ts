import { until } from '@skep/kernel/testing';
import { afterAll, expect, test } from 'vitest';

import type { Client } from '@skep/contract';

import { TestApiServer } from '../../manager/test/test-api-server.ts';
import { DatabaseFixture } from '../../manager/test/test-database.ts';
import { FakeHistory } from './fake-manager/history.ts';
import { SCENARIOS } from './fake-manager/scenarios.ts';
import { World } from './fake-manager/world.ts';

const databaseFixture = new DatabaseFixture();

afterAll(async () => {
  await databaseFixture.remove();
});

async function queryHistory(client: Client) {
  const service = { params: { service: 'shop_api' } };
  const first = await client.call('listEvents', { query: { limit: 3 } });
  const versions = await client.call('listServiceRevisions', service);
  const ofService = await client.call('listEvents', { query: { target: 'shop_search', action: ['task.'] } });
  const node = ofService.items[0]?.attributes?.['node'] ?? '';
  const responses = {
    first,
    next: await client.call('listEvents', { query: { limit: 3, cursor: first.next ?? '' } }),
    errors: await client.call('listEvents', { query: { severity: 'error', kind: ['node', 'task'] } }),
    grave: await client.call('listEvents', { query: { severity: ['warning', 'error'], limit: 5 } }),
    onNode: await client.call('listEvents', { query: { node } }),
    ofService,
    audit: await client.call('listAudit'),
    denied: await client.call('listAudit', { query: { outcome: 'denied', actor: 'viewer' } }),
    versions: versions.items,
    older: (await client.call('listServiceRevisions', { ...service, query: { limit: 1 } })).items,
    stack: (await client.call('listStackRevisions', { params: { stack: 'shop' } })).items,
  };
  const before = versions.items.at(-1)?.revision ?? 0;
  await client.call('rollbackService', { ...service, body: { revision: before } });
  const { spec } = await client.call('getService', service);
  return { ...responses, spec };
}

test('the in-memory history returns the same responses as PostgreSQL', { timeout: 120_000 }, async () => {
  const scenario = SCENARIOS['trouble']!;
  const world = new World({ ...scenario, nowMs: Date.now() - scenario.ageMs });
  const manager = world.cluster.first;
  const history = new FakeHistory(manager);
  const inMemory = new TestApiServer(manager, { database: history.asDatabase() });
  await inMemory.edge.start();
  const viewer = inMemory.client(await inMemory.bearer('viewer'));
  await scenario.run({ world, admin: inMemory.local(), viewer });
  const state = manager.store.snapshot();
  const fromMemory = await queryHistory(inMemory.local());
  await inMemory.stop();
  world.cluster.managers.forEach(({ store }) => {
    store.restore(state);
  });

  const database = databaseFixture.embedded();
  await database.start();
  const real = await TestApiServer.start(manager, { database });
  await until(
    'all is in the database',
    () => real.projector.projectedIndex >= (fromMemory.first.items[0]?.logIndex ?? 0),
  );
  expect(fromMemory).toEqual(await queryHistory(real.local()));
  expect(Object.entries(fromMemory).filter(([, response]) => JSON.stringify(response).length < 100)).toEqual(
    [],
  );
  await real.stop();
});
