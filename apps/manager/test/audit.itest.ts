import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';

import type { AuditView, Client } from '@skep/contract';
import { until } from '@skep/kernel/testing';
import {
  afterAll,
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
} from 'vitest';

import { AuditTable } from '../src/history/audit-table.ts';
import { historyCipherOf } from '../src/history/cluster-cipher.ts';
import type { Database } from '../src/history/database.ts';
import { toStatements, type IndexedRecord } from '../src/history/record-rows.ts';
import { rewindHistory } from '../src/history/rewind-history.ts';
import { storedRecords } from '../src/history/stored-records.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';
import { DatabaseFixture } from './test-database.ts';

const DAY_MS = 86_400_000;
const SYSTEM = { name: 'system', from: 'test', via: 'system' } as const;
const fixture = new DatabaseFixture();
let database: Database;
let cluster: FakeCluster;
let server: TestApiServer;
let root: Client;

beforeAll(async () => {
  database = fixture.embedded();
  await database.start();
}, 60_000);

afterAll(() => fixture.remove());

beforeEach(async () => {
  cluster = new FakeCluster();
  server = await TestApiServer.start(cluster.first, { database });
  root = server.local();
  await run('DELETE FROM audit_entry');
}, 60_000);

afterEach(() => server.stop());

const run = (statement: string): Promise<object[]> => database.rows({ text: statement, values: [] });
const verify = (query = {}) => root.call('verifyAudit', { query });
const createUser = (name: string) => root.call('createUser', { body: { name, role: 'viewer' } });

async function note(fields: { detail?: string; startsChain?: true } = {}): Promise<number> {
  const audit = { action: 'cluster.note', target: { kind: 'cluster' }, ...fields };
  return (await cluster.first.update({ actor: SYSTEM, requestId: 'r', audit }, () => undefined)).rev;
}

/** Writes five entries, and returns the log index of the third, which has a user, a credential and changes. */
async function fill(): Promise<number> {
  const headers = await server.bearer('admin');
  await note({ startsChain: true });
  await note({ detail: 'a\0b' });
  const { rev } = await server
    .client(headers)
    .call('createConfig', { body: { name: 'c', labels: { a: 'PLANTED' }, data: 'eA==' } });
  await note();
  await note({ detail: 'last' });
  expect(await verify()).toMatchObject({ verified: 5, problems: [], head: { number: 5 } });
  return rev;
}

describe('verification', () => {
  test('requires a chain', async () => {
    await expect(verify()).rejects.toThrow(/no hash chain yet/);
  });

  test('detects a change of any column', async () => {
    const index = String(await fill());
    expect(JSON.stringify(await run('SELECT * FROM audit_entry'))).not.toContain('PLANTED');
    await run(`CREATE TABLE saved AS SELECT * FROM audit_entry WHERE log_index = ${index}`);
    onTestFinished(async () => void (await run('DROP TABLE saved')));
    const texts =
      'actor_name actor_from actor_via action target_kind target_id target_name outcome detail request_id project changes';
    for (const change of [
      ...texts.split(' ').map((column) => `${column} = 'x'`),
      "at = at + interval '1 millisecond'",
      'identity = NULL',
      `identity = jsonb_set(identity, '{credential,id}', '"x"')`,
    ]) {
      await run(`UPDATE audit_entry SET ${change} WHERE log_index = ${index}`);
      expect((await verify()).problems, change).toEqual([{ type: 'modified', id: `${index}.0` }]);
      await run(`DELETE FROM audit_entry WHERE log_index = ${index}`);
      await run('INSERT INTO audit_entry SELECT * FROM saved');
    }
    await run(`UPDATE audit_entry SET chain = 'x' WHERE log_index = ${index}`);
    expect((await verify()).problems).toMatchObject([
      { type: 'inserted' },
      { type: 'missing', from: 3, to: 3 },
    ]);
  });

  test.each([
    ['removed', 'DELETE FROM audit_entry WHERE log_index = INDEX', { type: 'missing', from: 3, to: 3 }],
    ['truncated', 'DELETE FROM audit_entry WHERE log_index > INDEX', { type: 'missing', from: 4, to: 5 }],
    ['all removed', 'TRUNCATE audit_entry', { type: 'missing', from: 1, to: 5 }],
    [
      'copied',
      `INSERT INTO audit_entry SELECT (jsonb_populate_record(a, '{"seq": 9}')).* FROM audit_entry a WHERE log_index = INDEX`,
      { type: 'inserted' },
    ],
  ])('detects %s rows', async (_, statement, problem) => {
    await run(statement.replace('INDEX', String(await fill())));
    expect((await verify()).problems).toMatchObject([problem]);
  });

  test('passes on the rows of a backup', async () => {
    await fill();
    const saved = (await database.transaction((tx) =>
      Readable.from(storedRecords(tx, cluster.clusterId, historyCipherOf(cluster.first))).toArray(),
    )) as IndexedRecord[];
    await run('TRUNCATE audit_entry');
    await database.write(toStatements(cluster.clusterId, saved, historyCipherOf(cluster.first)));
    expect(await verify()).toMatchObject({ verified: 5, problems: [] });
  });

  test('passes after a restore onto a database with later entries', async () => {
    await fill();
    const backup = cluster.store.snapshot();
    await note();
    await note();
    const { head } = await verify();
    cluster.store.restore(backup);
    await rewindHistory(database, cluster.clusterId, cluster.logIndex);
    await note({ detail: 'restored' });
    await vi.waitFor(
      async () =>
        expect(await verify({ hash: head.hash })).toMatchObject({ verified: 8, branches: 1, problems: [] }),
      10_000,
    );
  });

  test('passes after retention, also when it is turned off again, but not without a recent entry', async () => {
    cluster.nowMs = () => Date.now() - 10 * DAY_MS;
    await note({ startsChain: true });
    await note();
    cluster.nowMs = () => Date.now();
    const first = await note();
    await root.call('putAuditSettings', { body: { retentionDays: 7 } });
    await verify();
    expect(await new AuditTable(cluster.first, database).removeBefore(Date.now() - 7 * DAY_MS, 10)).toBe(2);
    expect(await verify()).toMatchObject({ verified: 2, problems: [] });
    await root.call('putAuditSettings', { body: { retentionDays: null } });
    expect(await verify()).toMatchObject({ verified: 3, problems: [] });
    const [entry] = (await root.call('listAudit', { query: { limit: 1 } })).items;
    expect(entry?.changes).toContainEqual(
      expect.objectContaining({ path: 'audit.retentionDays', before: '7' }),
    );
    await run(`DELETE FROM audit_entry WHERE log_index = ${String(first)}`);
    expect((await verify()).problems).toMatchObject([{ type: 'missing', to: 3 }]);
  });
});

test('filters by user and by credential', async () => {
  await note({ startsChain: true });
  const { item: user } = await createUser('ada');
  const audit = { action: 'cluster.note', target: { kind: 'cluster' } };
  for (const sessionId of ['first', 'second']) {
    await cluster.first.update(
      { actor: SYSTEM, principal: { userId: user.id, sessionId }, requestId: 'r', audit },
      () => undefined,
    );
  }
  await verify();
  const sessions = async (query: object) =>
    (await root.call('listAudit', { query })).items.map(({ credential }) => credential?.id);
  expect(await sessions({ user: 'ada' })).toEqual(['second', 'first']);
  expect(await sessions({ credential: 'fir' })).toEqual(['first']);
});

describe('forwarding', () => {
  const signingKey = 'PLANTED signing key';
  const params = { destination: 'siem' };

  async function addWebhook(): Promise<{ status: number; readonly numbers: number[] }> {
    const receiver = { status: 200, numbers: [] as number[] };
    const http = createServer((request, response) => {
      void text(request).then((body) => {
        const isSigned =
          request.headers['x-skep-signature-256'] ===
          `sha256=${createHmac('sha256', signingKey).update(body).digest('hex')}`;
        if (isSigned && receiver.status === 200) {
          receiver.numbers.push(
            ...(JSON.parse(body) as { items: AuditView[] }).items.map(({ chain }) => chain?.number ?? 0),
          );
        }
        response.writeHead(receiver.status).end();
      });
    });
    await once(http.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void http.close());
    await note({ startsChain: true });
    const url = `http://127.0.0.1:${String((http.address() as AddressInfo).port)}/PLANTED`;
    await root.call('putAuditDestination', { params, body: { url, signingKey } });
    await root.call('testAuditDestination', { params });
    return receiver;
  }

  const codes = async (): Promise<string[]> =>
    JSON.stringify(await root.call('listFindings', {})).match(/cluster\.audit\w+/g) ?? [];

  test('catches up from the database after an outage that outlasts the store', async () => {
    const receiver = await addWebhook();
    receiver.status = 503;
    await expect(root.call('testAuditDestination', { params })).rejects.toThrow(/HTTP 503/);
    expect(await codes()).toContain('cluster.auditForwarding');
    for (let count = 0; count < 250; count += 1) {
      await note();
    }
    await verify();
    cluster.commit((tx) => tx.trimHistory(cluster.logIndex - 20));
    cluster.elect(undefined);
    cluster.elect(cluster.first);
    receiver.status = 200;
    await root.call('testAuditDestination', { params });
    await until('all have arrived', () => receiver.numbers.at(-1) === cluster.store.auditHead()?.number);
    const numbers = [...new Set(receiver.numbers)];
    expect(numbers).toEqual(numbers.map((_, index) => index + 2));
    const visible = [
      await root.call('listAuditDestinations', {}),
      await root.call('getCluster'),
      cluster.first.historyAfter(0),
    ];
    expect(JSON.stringify(visible)).not.toMatch(/PLANTED|encryptedCredentials/);
    await until('the cursor is stored', () => cluster.store.view().count('auditCursor') === 1);
    await root.call('removeAuditDestination', { params });
    await until('the cursor is removed', () => cluster.store.view().count('auditCursor') === 0);
  });

  test('reports the entries that neither the store nor the database has', async () => {
    const receiver = await addWebhook();
    receiver.status = 503;
    await expect(root.call('testAuditDestination', { params })).rejects.toThrow(/HTTP 503/);
    const lost = await note();
    await verify();
    await run(`DELETE FROM audit_entry WHERE log_index = ${String(lost)}`);
    cluster.commit((tx) => tx.trimHistory(lost));
    receiver.status = 200;
    expect((await root.call('testAuditDestination', { params })).item.lost).toMatchObject({ count: 1 });
    expect(await codes()).toContain('cluster.auditLost');
  });

  test.each([
    [{ url: 'logs.example:514' }, /url must be tls:/],
    [{ url: 'tcp://127.0.0.1/path' }, /must not have a path/],
    [{ url: 'http://127.0.0.1/' }, /signingKey is required/],
    [{ url: 'udp://127.0.0.1', signingKey }, /only to webhooks/],
  ])('rejects %o', async (body, message) => {
    await expect(root.call('putAuditDestination', { params, body })).rejects.toThrow(message);
  });
});
