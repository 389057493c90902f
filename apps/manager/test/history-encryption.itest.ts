import { mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { withoutSecrets } from '@skep/compose';
import { until } from '@skep/kernel/testing';
import { ServiceSpec, type HistoryRecord } from '@skep/model';
import { Store } from '@skep/store';

import type { Database } from '../src/history/database.ts';
import { HistoryCipher } from '../src/history/history-cipher.ts';
import { migrateRecords, migrateRows } from '../src/history/migrations/data-migrations.ts';
import type { MigrationContext } from '../src/history/migrations/migration.ts';
import { Projector } from '../src/history/projector.ts';
import { toStatements, type IndexedRecord } from '../src/history/record-rows.ts';
import { RestoredHistory } from '../src/history/restored-history.ts';
import { sql } from '../src/history/sql.ts';
import { storedRecords } from '../src/history/stored-records.ts';
import { FakeCluster } from './fake-cluster.ts';
import { readServerFiles } from './server-files.ts';
import { TestApiServer } from './test-api-server.ts';
import { DatabaseFixture, cipher, silent } from './test-database.ts';

const fixture = new DatabaseFixture();
const actor = { name: 'user:ada', from: '10.0.0.9', via: 'cli' } as const;
const UNCHANGED_FILES: MigrationContext['compose'] = {
  clean: (source, variables) => Promise.resolve({ source, variables }),
};
let database: Database;

/** Writes rows as 0.1.0 and 0.2.0 did. */
class PlaintextCipher extends HistoryCipher {
  override encrypt<T extends object>(record: T): T {
    return record;
  }
}

beforeAll(async () => {
  database = fixture.embedded();
  await database.start();
}, 60_000);

afterAll(() => fixture.remove());

/** Returns the files below a directory that contain the marker. */
function filesWith(marker: string, directory = fixture.dataDir): string[] {
  return [...readServerFiles(directory)].filter(([, bytes]) => bytes.includes(marker)).map(([path]) => path);
}

/** Returns `count` records of each type with the marker in every sensitive field, newest first. */
function recordsWith(marker: string, count: number): IndexedRecord[] {
  const [atMs, message, target] = [1000, marker, { kind: 'service', name: 'web' }];
  const container = { image: 'web', env: [`PASSWORD=${marker}`] };
  const spec = { name: 'web', task: { container }, mode: { type: 'global' as const } };
  const stack = { stackId: 't', stackName: 'shop', deployedBy: 'ada', source: `# ${marker}\n` };
  const recordsOfRevision = (revision: number): HistoryRecord[] => [
    { type: 'audit', atMs, actor, action: 'a.b', target, outcome: 'ok', detail: marker, requestId: 'r' },
    {
      type: 'event',
      atMs,
      action: 'a.b',
      severity: 'info',
      target,
      message,
      attributes: { marker, node: 'n' },
    },
    { type: 'serviceRevision', atMs, actor, serviceId: 's', revision, spec, message },
    { type: 'stackRevision', atMs, ...stack, revision, message },
  ];
  return Array.from({ length: count }, (_, at) => recordsOfRevision(at + 1))
    .flat()
    .map((record, at) => ({ logIndex: at + 1, seq: 0, record }))
    .reverse();
}

const read = (clusterId: string, key = cipher): Promise<IndexedRecord[]> =>
  database.transaction(
    (tx) => Readable.from(storedRecords(tx, clusterId, key)).toArray() as Promise<IndexedRecord[]>,
  );

function projectorOf(clusterId: string, into: Database, restoredIn?: string): Projector {
  const store = new Store();
  return new Projector({
    source: { historyAfter: () => [], watch: (options) => store.watch(options) },
    database: into,
    clusterId: () => clusterId,
    cipher: () => cipher,
    logger: silent,
    ...(restoredIn === undefined ? {} : { restoredIn }),
  });
}

async function isPurged(clusterId: string): Promise<boolean> {
  const key = `${clusterId}/purge`;
  return (await database.rows(sql`SELECT 1 FROM projection_cursor WHERE cluster_id = ${key}`)).length === 0;
}

test('a deployed variable is in no file of the server, and the API still returns it', async () => {
  const cluster = new FakeCluster();
  const server = await TestApiServer.start(cluster.first, { database });
  try {
    const client = server.local();
    const source = 'services: {s: {image: web, command: [run, "${PW}"], environment: {PASSWORD: "${PW}"}}}';
    const params = { stack: 'shop' };
    for (const PW of ['MARKER-first', 'MARKER-second']) {
      await client.call('deployStack', { params, body: { source, variables: { PW } } });
    }
    await until('it is projected', () => server.projector.projectedIndex === cluster.logIndex);
    await database.rows(sql`CHECKPOINT`);
    expect(filesWith('shop_s')).not.toEqual([]);
    expect(filesWith('MARKER-')).toEqual([]);
    const first = await client.call('getStackSource', { params, query: { revision: 1 } });
    expect(first).toMatchObject({ source, variables: { PW: 'MARKER-first' } });
    const { items } = await client.call('listServiceRevisions', { params: { service: 'shop_s' } });
    expect(items.at(-1)?.spec.task.container.env).toEqual(['PASSWORD=MARKER-first']);
    const audit = await client.call('listAudit', { query: { action: 'stack.deploy' } });
    expect(audit.items[0]).toMatchObject({
      detail: 'revision 2: updated service shop_s',
      detailParts: [{ code: 'revision' }, { code: 'updated', params: { kind: 'service', name: 'shop_s' } }],
    });
  } finally {
    await server.stop();
  }
}, 60_000);

test('two managers encrypt the rows of 0.2.0 and leave no plaintext in tables, statistics or WAL', async () => {
  const records = recordsWith('MARKER-released', 45);
  await database.write(toStatements('old', records, new PlaintextCipher(Buffer.alloc(32))));
  await database.rows(sql`ANALYZE`);
  await database.rows(sql`CHECKPOINT`);
  expect(filesWith('MARKER-released').length).toBeGreaterThan(4);
  expect(await read('old')).toEqual(records);
  // The first manager crashes after the first page that it has encrypted.
  const crashed = migrateRows(database, 'old', { cipher, compose: UNCHANGED_FILES });
  while (await isPurged('old')) {
    await crashed.next();
  }
  const other = fixture.external();
  await other.start();
  const projectors = [projectorOf('old', database), projectorOf('old', other)];
  projectors.forEach((projector) => {
    projector.start();
  });
  await until('the files are purged', () => isPurged('old'), 60_000);
  await Promise.all(projectors.map((projector) => projector.stop()));
  expect(filesWith('MARKER-released')).toEqual([]);
  expect(await read('old')).toEqual(records);
  const onNode = sql`SELECT 1 FROM cluster_event WHERE cluster_id = 'old' AND attributes->>'node' = 'n'`;
  expect(await database.rows(onNode)).toHaveLength(45);
}, 90_000);

test('only the key of the cluster reads the rows', async () => {
  const records = recordsWith('rollback', 25);
  const otherKey = new HistoryCipher(Buffer.alloc(32, 'another key'));
  await database.write(toStatements('back', records, cipher));
  expect(JSON.stringify(await read('back', otherKey))).not.toContain('rollback');
  expect(await read('back')).toEqual(records);
});

test('the data migrations run once, convert encrypted rows, and skip damaged ones', async () => {
  const stack = {
    type: 'stackRevision',
    atMs: 1,
    stackId: 't',
    stackName: 'shop',
    deployedBy: 'ada',
  } as const;
  const target = { kind: 'service', name: 'web' };
  const audit = {
    type: 'audit',
    atMs: 1,
    actor,
    action: 'a.b',
    target,
    outcome: 'ok',
    requestId: 'r',
  } as const;
  const old: HistoryRecord[] = [
    { ...audit, detail: 'to revision 3' },
    { ...stack, revision: 1, source: 'secrets: {pw: {content: hunter2}}\n', variables: {}, message: 'm' },
    { ...stack, revision: 2, source: 'not: [valid\n' },
  ];
  const indexed = old.map((record, at) => ({ logIndex: 9 - at, seq: 0, record }));
  const otherKey = new HistoryCipher(Buffer.alloc(32, 'another key'));
  const damaged = { logIndex: 1, seq: 0, record: { ...stack, revision: 3, source: 'a: b' } };
  await database.write([
    ...toStatements('once', indexed, cipher),
    ...toStatements('once', [damaged], otherKey),
  ]);
  const compose: MigrationContext['compose'] = {
    clean: (source, variables) => Promise.resolve(withoutSecrets(source, variables)),
  };
  const countPages = async (): Promise<number> =>
    (await Readable.from(migrateRows(database, 'once', { cipher, compose })).toArray()).length;
  expect(await countPages()).toBeGreaterThan(0);
  const expected = [
    { ...old[0], detailParts: [{ code: 'toRevision', params: { what: '3' } }] },
    { ...old[1], source: 'secrets: {pw: {content: <unchanged>}}\n' },
    old[2],
  ];
  expect((await read('once')).map(({ record }) => record)).toEqual(expected);
  expect(await read('once', otherKey)).toContainEqual(damaged);
  expect(await countPages()).toBe(0);
  const restored = await migrateRecords(indexed.slice(0, 2), { cipher, compose });
  expect(restored.map(({ record }) => record)).toEqual(expected.slice(0, 2));
  // The previous release rejects a database with any other entry.
  expect(await database.rows(sql`SELECT migration_name FROM _prisma_migrations`)).toEqual([
    { migration_name: '20261121000000_history' },
  ]);
});

test('an encrypted spec of any size is a valid spec that cannot replace its service', () => {
  const container = {
    image: 'web',
    env: Array.from({ length: 900 }, (_, at) => `V${String(at)}=${'x'.repeat(900)}`),
  };
  const record = { spec: { name: 'web', task: { container }, mode: { type: 'global' } } };
  const stored = cipher.encrypt(record);
  expect(ServiceSpec.parse(stored.spec).name).toBe('skep-encrypted-revision');
  expect(cipher.decrypt(stored)).toEqual(record);
});

test('the history of a restored backup is encrypted while it waits for a database', async () => {
  const directory = mkdtempSync(join(fixture.dir, 'restored-'));
  await RestoredHistory.stage(directory, 7, Buffer.from('MARKER-backup'));
  const projector = projectorOf('restored', fixture.external(), directory);
  projector.start();
  await projector.stop();
  expect(readdirSync(directory)).toContain('restored-history.encrypted');
  expect(filesWith('MARKER-backup', directory)).toEqual([]);
});
