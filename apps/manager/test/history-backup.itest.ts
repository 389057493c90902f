import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { MANAGER_LEVEL } from '@skep/model';

import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';

import { openBackup } from '@skep/controlplane';
import type { HistoryRecord } from '@skep/model';
import { Store, encodeEntry } from '@skep/store';

import type { Database } from '../src/history/database.ts';
import { copyHistory, readHistory } from '../src/history/history-copy.ts';
import { Projector } from '../src/history/projector.ts';
import { toStatements, type IndexedRecord } from '../src/history/record-rows.ts';
import { RestoredHistory } from '../src/history/restored-history.ts';
import { storedRecords } from '../src/history/stored-records.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';
import { DatabaseFixture, cipher, silent } from './test-database.ts';

const CLUSTER = 'cluster-1';
const ACTOR = { name: 'user:ada', from: '10.0.0.9', via: 'cli' } as const;
const fixture = new DatabaseFixture();
let restoreDir: string;
/** Databases of the lost cluster and of the restored cluster. */
let before: Database;
let after: Database;

beforeAll(async () => {
  before = fixture.embedded();
  await before.start();
}, 60_000);

afterAll(() => fixture.remove());

beforeEach(async () => {
  restoreDir = mkdtempSync(join(tmpdir(), 'skep-restored-'));
  await before.query((client) => client.$executeRaw`DROP DATABASE IF EXISTS again WITH (FORCE)`);
  await before.query((client) => client.$executeRaw`CREATE DATABASE again`);
  after = fixture.external('again');
  await after.start();
  for (const table of [
    'audit_entry',
    'cluster_event',
    'service_revision',
    'stack_revision',
    'projection_cursor',
  ]) {
    await before.query((client) => client.$executeRawUnsafe(`DELETE FROM ${table}`));
  }
  return () => {
    rmSync(restoreDir, { recursive: true, force: true });
  };
});

/** A cluster's log. Its store retains the last 20,000 records. A restored log starts empty in these tests. */
class Log {
  readonly store = new Store();
  #index: number;
  #isEmpty = true;

  constructor(afterIndex = 0) {
    this.#index = afterIndex;
  }

  append(...history: HistoryRecord[]): void {
    this.#index += 1;
    this.#isEmpty = false;
    const id = `e${String(this.#index)}`;
    this.store.apply(
      encodeEntry({ level: MANAGER_LEVEL, id, atMs: this.#index, actions: [], history }),
      this.#index,
    );
  }

  async project(database: Database): Promise<void> {
    const projector = new Projector({
      source: {
        historyAfter: (index, limit) => this.store.historyAfter(index, limit),
        watch: (options) => this.store.watch(options),
      },
      database,
      clusterId: () => CLUSTER,
      cipher: () => cipher,
      logger: silent,
      restoredIn: restoreDir,
    });
    projector.start();
    const isProjected = (): boolean =>
      (this.#isEmpty || projector.projectedIndex === this.#index) && !isRestoring();
    await until('all is in the database', isProjected, 60_000);
    await projector.stop();
  }
}

const isRestoring = (): boolean => readdirSync(restoreDir).length > 0;

const audit = (name: string): HistoryRecord => ({
  type: 'audit',
  atMs: 1000,
  actor: ACTOR,
  action: 'service.update',
  outcome: 'ok',
  requestId: 'r',
  target: { kind: 'service', name },
  detail: 'mode.replicas 1 -> 4',
});
const event = (name: string): HistoryRecord => ({
  type: 'event',
  atMs: 2000,
  action: 'service.updated',
  severity: 'info',
  message: 'changed',
  target: { kind: 'service', id: 's1', name },
  attributes: { to: '4' },
});
const service = (revision: number, replicas: number): HistoryRecord => ({
  type: 'serviceRevision',
  atMs: 3000,
  actor: ACTOR,
  serviceId: 's1',
  revision,
  message: 'why',
  spec: { name: 'web', task: { container: { image: 'a' } }, mode: { type: 'replicated', replicas } },
});
const stack = (revision: number, deployedBy: string, source = ''): HistoryRecord => ({
  type: 'stackRevision',
  atMs: 4000,
  stackId: 't1',
  stackName: 'shop',
  revision,
  source,
  deployedBy,
});

function copy(database: Database): ReturnType<typeof copyHistory> {
  const limits = { bytesMax: Infinity, isLate: () => false };
  return database.transaction((tx) => copyHistory(storedRecords(tx, CLUSTER, cipher), limits));
}

async function recordsIn(database: Database): Promise<unknown[]> {
  const found: unknown[] = [];
  for await (const record of readHistory(Readable.from([(await copy(database)).file]))) {
    found.push(record);
  }
  return found;
}

const summarize = (records: readonly unknown[]): string[] =>
  (records as { logIndex: number; record: HistoryRecord }[]).map(({ logIndex, record }) => {
    const subject = record.type === 'audit' || record.type === 'event' ? record.target.name : record.revision;
    return `${String(logIndex)} ${record.type} ${String(subject)}`;
  });

test('restores every record type unchanged, and a repeated restore is idempotent', async () => {
  const records: IndexedRecord[] = Array.from({ length: 1200 }, (_, index) => ({
    logIndex: 3 + index,
    seq: 0,
    record: audit(`s${String(index)}`),
  }));
  [audit('web'), event('web'), service(1, 1)].forEach((record, seq) => {
    records.push({ logIndex: 1, seq, record });
  });
  records.push({ logIndex: 2, seq: 0, record: stack(1, 'ada', 'services: {web: {image: a}}\n') });
  await before.write(toStatements(CLUSTER, records, cipher));
  const saved = await copy(before);
  expect(saved).toMatchObject({ records: 1204, isComplete: true });
  const expected = await recordsIn(before);
  expect(summarize(expected).at(0)).toBe('1202 audit s1199');
  expect(expected).toContainEqual({ logIndex: 1, seq: 1, record: event('web') });
  for (let attempt = 0; attempt < 2; attempt += 1) {
    await RestoredHistory.stage(restoreDir, 1202, saved.file);
    await new Log(1202).project(after);
    expect(await recordsIn(after)).toEqual(expected);
  }
});

test('manual and scheduled backups include the history, and a check reads it', async () => {
  const cluster = new FakeCluster();
  const server = await TestApiServer.start(cluster.first, { database: after });
  try {
    const client = server.local();
    const passphrase = 'a long passphrase for backups';
    await client.call('createConfig', { body: { name: 'planted', data: 'eA==' } });
    await until('it is projected', () => server.projector.projectedIndex === cluster.logIndex);
    const { data, history } = await client.call('backupCluster', { body: { passphrase } });
    expect(history).toEqual({ records: expect.any(Number) as number, sinceMs: expect.any(Number) as number });
    const opened = await openBackup(Buffer.from(data, 'base64'), passphrase);
    const records: unknown[] = [];
    for await (const record of readHistory(Readable.from([opened.history]))) {
      records.push(record);
    }
    expect(records).toHaveLength(history?.records ?? 0);
    expect(JSON.stringify(records)).toContain('"action":"config.create"');
    await client.call('putBackupSchedule', {
      body: {
        destination: { type: 'folder', path: restoreDir },
        frequency: { type: 'interval', intervalMs: 3_600_000 },
        retention: { last: 1 },
        passphrase,
      },
    });
    const backups = async () => (await client.call('listBackups', {})).items;
    await until('there is a backup', async () => (await backups()).length === 1, 60_000);
    const { item } = await client.call('checkBackup', { body: {} });
    expect(item.history?.records).toBeGreaterThan(records.length);
  } finally {
    await server.stop();
  }
});

test('a restore resumes after a database outage and does not delay new records', async () => {
  const log = new Log();
  for (let index = 0; index < 3000; index += 1) {
    log.append(audit(`s${String(index)}`));
  }
  await log.project(before);
  await RestoredHistory.stage(restoreDir, 3000, (await copy(before)).file);
  const restored = new Log(3000);
  restored.append(audit('new'));
  const victim = fixture.external('again');
  await victim.start();
  const work = restored.project(victim);
  await until('some of it is back', () =>
    after.query(async (client) => (await client.auditEntry.count()) > 600),
  );
  expect(await after.query((client) => client.auditEntry.count({ where: { targetName: 'new' } }))).toBe(1);
  await before.query(
    (client) => client.$executeRaw`
      SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'again' AND pid <> pg_backend_pid()`,
  );
  await work;
  await until('the database is back', () => after.reason === undefined);
  expect(await after.query((client) => client.auditEntry.count())).toBe(3001);
});

test('a database that outlived the cluster retains its audit entries and events and accepts new records', async () => {
  const log = new Log();
  log.append(audit('one'), service(1, 1));
  log.append(audit('two'), event('two'), stack(1, 'first'));
  const saved = await log.project(before).then(() => copy(before));
  log.append(audit('lost-a'), service(1, 2));
  log.append(audit('lost-b'), event('lost-b'), service(4, 3), stack(2, 'lost'));
  await log.project(before);
  for (const attempt of ['new', 'newer']) {
    await RestoredHistory.stage(restoreDir, 2, saved.file);
    const restored = new Log(2);
    restored.append(audit(attempt), event(attempt), stack(2, attempt));
    await restored.project(before);
  }
  const records = await recordsIn(before);
  expect(summarize(records)).toEqual([
    ...['3 audit newer', '3 event newer', '3 stackRevision 2'],
    ...['2 audit new', '2 audit lost-b', '2 audit lost-a', '2 audit two'],
    ...['2 event new', '2 event lost-b', '2 event two', '2 stackRevision 1'],
    ...['1 audit one', '1 serviceRevision 1'],
  ]);
  expect(records).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ record: service(1, 1) }),
      expect.objectContaining({ record: stack(2, 'newer') }),
    ]),
  );
});

test('a backup with missing or corrupt history neither clears the database nor blocks projection', async () => {
  const log = new Log();
  log.append(audit('one'));
  await log.project(before);
  await RestoredHistory.stage(restoreDir, 1);
  const restored = new Log(1);
  restored.append(audit('two'));
  await restored.project(before);
  expect(summarize(await recordsIn(before))).toEqual(['2 audit two', '1 audit one']);
  await RestoredHistory.stage(restoreDir, 2, Buffer.from('no history at all'));
  const again = new Log(2);
  again.append(audit('three'));
  await again.project(before);
  expect(summarize(await recordsIn(before))).toHaveLength(3);
});
