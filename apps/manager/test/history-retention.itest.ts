import { expect, onTestFinished, test } from 'vitest';

import { removeHistoryBefore } from '../src/history/history-retention.ts';
import { sql } from '../src/history/sql.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';
import { DatabaseFixture } from './test-database.ts';

test('deletes old events, and the revisions of what was removed before them', async () => {
  const fixture = new DatabaseFixture();
  const database = fixture.embedded();
  const controlPlane = new FakeCluster().first;
  const server = await TestApiServer.start(controlPlane);
  onTestFinished(async () => {
    await server.stop();
    await fixture.remove();
  });
  await database.start();
  const body = {
    name: 'web',
    task: { container: { image: 'web' } },
    mode: { type: 'replicated', replicas: 0 },
  } as const;
  const { item: web } = await server.local().call('createService', { body });
  const { clusterId } = controlPlane.status();
  const [old, recent] = [new Date(1000), new Date(3000)];
  const revisions = [
    [web.id, old],
    ['gone', old],
    ['just-gone', old],
    ['changed', old],
    ['changed', recent],
  ] as const;
  for (const [index, [id, at]] of revisions.entries()) {
    await database.write([
      sql`INSERT INTO service_revision VALUES (${clusterId}, ${id}, ${index}, '', 0, ${at}, '', '', '', '{}')`,
      sql`INSERT INTO stack_revision VALUES (${clusterId}, ${id}, ${index}, '', 0, ${at}, '', '')`,
    ]);
  }
  const events = [
    [clusterId, 'gone', old],
    [clusterId, web.id, old],
    [clusterId, 'just-gone', recent],
    ['other', 'other', old],
  ] as const;
  for (const [index, [cluster, id, at]] of events.entries()) {
    await database.write([
      sql`INSERT INTO cluster_event VALUES (${cluster}, ${index}, 0, ${at}, '', 'info', 'service', ${id}, '', '')`,
    ]);
  }
  const idsOf = async (column: string, table: string): Promise<string[]> => {
    const rows = await database.rows<{ id: string }>({
      text: `SELECT ${column} AS id FROM ${table}`,
      values: [],
    });
    return rows.map(({ id }) => id).sort();
  };

  expect(await removeHistoryBefore({ controlPlane, database }, 2000, 1)).toBe(1);
  expect(await removeHistoryBefore({ controlPlane, database }, 2000, 5)).toBe(1);
  expect(await idsOf('target_id', 'cluster_event')).toEqual(['just-gone', 'other']);
  expect(await idsOf('service_id', 'service_revision')).toEqual(
    [web.id, 'just-gone', 'changed', 'changed'].sort(),
  );
  expect(await idsOf('stack_id', 'stack_revision')).toEqual(['changed', 'changed']);
});
