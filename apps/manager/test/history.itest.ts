import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { UsageArchiver, UsageHistory, UsageReplica } from '@skep/controlplane/usage-history';
import { processTimers } from '@skep/io/timers';
import { ManualClock, defined } from '@skep/kernel';
import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { type ControlPlaneStatus } from '@skep/controlplane';
import { MANAGER_LEVEL, type HistoryRecord } from '@skep/model';
import { Store, encodeEntry } from '@skep/store';

import { Database, type Executor } from '../src/history/database.ts';
import { HistoryReader } from '../src/history/history-reader.ts';
import { findMigrationsDir, migrate, readMigrations } from '../src/history/migrations/prisma-migrations.ts';
import { connect } from '../src/history/postgres-address.ts';
import { Projector } from '../src/history/projector.ts';
import { sql } from '../src/history/sql.ts';
import { UsageHours } from '../src/history/usage-hours.ts';
import { FakeCluster } from './fake-cluster.ts';
import { readServerFiles } from './server-files.ts';
import { TestApiServer } from './test-api-server.ts';
import { DatabaseFixture, cipher, silent } from './test-database.ts';

const fixture = new DatabaseFixture();
/** A second server, for the tests that stop and kill it. */
const crashFixture = new DatabaseFixture();
const ACTOR = { name: 'user:ada', from: '10.0.0.9', via: 'cli' } as const;
let database: Database;
let clusters = 0;

beforeAll(async () => {
  database = fixture.embedded();
  await database.start();
  expect(database.reason).toBeUndefined();
}, 60_000);

afterAll(async () => {
  await crashFixture.remove();
  await fixture.remove();
});

/** History log backed by a store, as in the control plane. */
class History {
  readonly store = new Store();
  readonly clusterId = `cluster-${String((clusters += 1))}`;
  #index = 0;

  append(...records: HistoryRecord[]): void {
    this.#index += 1;
    const entry = {
      v: 1 as const,
      id: `e${String(this.#index)}`,
      atMs: this.#index,
      level: MANAGER_LEVEL,
      actions: [],
      history: records,
    };
    this.store.apply(encodeEntry(entry), this.#index);
  }

  audit(count: number): void {
    for (let index = 0; index < count; index += 1) {
      const target = { kind: 'service', name: `s${String(index)}` };
      this.append({
        type: 'audit',
        atMs: 1000 + index,
        actor: ACTOR,
        action: 'service.update',
        target,
        outcome: 'ok',
        requestId: 'r',
      });
    }
  }

  projector(into: Database = database): Projector {
    return new Projector({
      source: {
        historyAfter: (after, limit) => this.store.historyAfter(after, limit),
        watch: (o) => this.store.watch(o),
      },
      database: into,
      clusterId: () => this.clusterId,
      cipher: () => cipher,
      logger: silent,
    });
  }

  rows(): Promise<number[]> {
    return database.query(async (client) => {
      const found = await client.auditEntry.findMany({
        where: { clusterId: this.clusterId },
        orderBy: [{ logIndex: 'asc' }, { seq: 'asc' }],
      });
      return found.map((row) => Number(row.logIndex));
    });
  }
}

describe('migrations', () => {
  const here = dirname(fileURLToPath(import.meta.url));

  test('create the tables that the schema describes', async () => {
    const schema = readFileSync(join(findMigrationsDir(here), '..', 'schema.prisma'), 'utf8');
    const expected = new Map<string, string[]>();
    for (const [, body = ''] of schema.matchAll(/^model \w+ \{\n([\s\S]*?)^\}/gm)) {
      const table = /@@map\("(\w+)"\)/.exec(body)?.[1] ?? '';
      const columns = body.split('\n').flatMap((line) => {
        const field = /^ {2}(\w+) +(\w+)(\?)?/.exec(line);
        if (field === null) {
          return [];
        }
        const name = /@map\("(\w+)"\)/.exec(line)?.[1] ?? field[1];
        const types: Record<string, string> = {
          String: 'text',
          Int: 'integer',
          BigInt: 'bigint',
          DateTime: 'timestamp with time zone',
          Json: 'jsonb',
        };
        return [`${name ?? ''} ${types[field[2] ?? ''] ?? 'unknown'}${field[3] === '?' ? ' null' : ''}`];
      });
      expected.set(table, columns.sort());
    }
    const rows = await database.query(
      (client) =>
        client.$queryRaw<
          { table_name: string; column_name: string; data_type: string; is_nullable: string }[]
        >`
        SELECT table_name, column_name, data_type, is_nullable FROM information_schema.columns
        WHERE table_schema = 'public' AND table_name <> '_prisma_migrations'`,
    );
    const found = new Map<string, string[]>();
    for (const row of rows) {
      const column = `${row.column_name} ${row.data_type}${row.is_nullable === 'YES' ? ' null' : ''}`;
      found.set(row.table_name, [...(found.get(row.table_name) ?? []), column].sort());
    }
    expect(Object.fromEntries(found)).toEqual(Object.fromEntries(expected));
    expect(expected.size).toBe(6);
  });

  test('run once under concurrency and reject a modified file', async () => {
    const address = { host: join(fixture.dir, 'run'), user: 'skep', database: 'postgres' };
    const admin = await connect(address);
    await admin.query('CREATE DATABASE twice');
    const both = await Promise.all([
      connect({ ...address, database: 'twice' }),
      connect({ ...address, database: 'twice' }),
    ]);
    const migrations = readMigrations(findMigrationsDir(here));
    const [first = [], second = []] = await Promise.all(both.map((client) => migrate(client, migrations)));
    expect([...first, ...second]).toEqual(migrations.map(({ name }) => name));
    const changed = migrations.map((migration) => ({ ...migration, sha256: '0'.repeat(64) }));
    await expect(migrate(both[0], changed)).rejects.toThrow(/was changed after it was applied/);
    await expect(migrate(both[0], [])).rejects.toThrow(/newer version of Skep/);
    await Promise.all([...both, admin].map((client) => client.end()));
  });

  test('roll back on failure', async () => {
    const address = { host: join(fixture.dir, 'run'), user: 'skep', database: 'postgres' };
    const admin = await connect(address);
    await admin.query('CREATE DATABASE broken');
    const client = await connect({ ...address, database: 'broken' });
    const bad = { name: '2_bad', sql: 'CREATE TABLE half (x int); SELECT nonsense;', sha256: 'x' };
    await expect(migrate(client, [bad])).rejects.toThrow(/migration 2_bad failed/);
    const { rows } = await client.query("SELECT 1 FROM information_schema.tables WHERE table_name = 'half'");
    expect(rows).toEqual([]);
    await Promise.all([client, admin].map((one) => one.end()));
  });
});

describe('projector', () => {
  test('writes every record exactly once, in any number of runs', async () => {
    const history = new History();
    history.audit(1203);
    const projector = history.projector();
    const counts: number[] = [];
    for (let count = await projector.projectBatch(); count > 0; count = await projector.projectBatch()) {
      counts.push(count);
    }
    expect(counts).toEqual([500, 500, 203]);
    expect(await history.projector().projectBatch()).toBe(0);
    expect(await history.rows()).toEqual(Array.from({ length: 1203 }, (_, index) => index + 1));
  });

  test('neither loses nor duplicates records when killed between statements', async () => {
    const history = new History();
    history.audit(40);
    // Terminating the connection aborts the transaction, as a crash of the projector would.
    const victim = fixture.external();
    await victim.start();
    for (let round = 0; round < 6; round += 1) {
      history.audit(30);
      const work = history
        .projector(victim)
        .projectBatch()
        .catch(() => 0);
      await new Promise((resolve) => setTimeout(resolve, round * 2));
      await database.query(
        (client) => client.$executeRaw`
          SELECT pg_terminate_backend(pid) FROM pg_stat_activity
          WHERE pid <> pg_backend_pid() AND query LIKE '%audit_entry%' AND query NOT LIKE '%pg_terminate%'`,
      );
      await work;
      await until('the victim is back', () => victim.reason === undefined);
    }
    const projector = history.projector();
    while ((await projector.projectBatch()) > 0) {
      // Until all records are projected.
    }
    expect(await history.rows()).toEqual(Array.from({ length: 220 }, (_, index) => index + 1));
  });

  test('runs concurrently on several managers with one database', async () => {
    const history = new History();
    history.audit(700);
    const other = fixture.external();
    await other.start();
    const run = async (projector: Projector): Promise<void> => {
      while ((await projector.projectBatch()) > 0) {
        // Until all records are projected.
      }
    };
    await Promise.all([run(history.projector()), run(history.projector(other))]);
    expect(await history.rows()).toHaveLength(700);
  });

  test('separates two clusters that share a database', async () => {
    const [one, two] = [new History(), new History()];
    one.audit(3);
    two.audit(5);
    await one.projector().projectBatch();
    await two.projector().projectBatch();
    expect([(await one.rows()).length, (await two.rows()).length]).toEqual([3, 5]);
  });

  test('stores only the latest spec of a revision', async () => {
    const history = new History();
    const revision = (replicas: number): HistoryRecord => ({
      type: 'serviceRevision',
      atMs: 5,
      actor: ACTOR,
      serviceId: 'svc',
      revision: 7,
      spec: { name: 'web', task: { container: { image: 'a' } }, mode: { type: 'replicated', replicas } },
    });
    history.append(revision(1), revision(2));
    history.append(revision(3));
    await history.projector().projectBatch();
    const stored = await database.query((client) =>
      client.serviceRevision.findMany({ where: { clusterId: history.clusterId } }),
    );
    expect(stored.map((row) => cipher.decrypt(row))).toMatchObject([
      { revision: 7n, logIndex: 2n, spec: { mode: { replicas: 3 } } },
    ]);
  });
});

describe('stack sources written by an earlier version', () => {
  const revision = (stackId: string, text: string): HistoryRecord => ({
    type: 'stackRevision',
    atMs: 5,
    stackId,
    stackName: 'shop',
    revision: 1,
    source: `services: {web: {image: "web:\${TAG}"}}\nsecrets: {pw: {content: ${text}}, two: {environment: PW}}\n`,
    variables: { TAG: '1', PW: text },
    deployedBy: 'ada',
  });

  /** Returns the contents of all server files, including the WAL. */
  const files = (): string =>
    [...readServerFiles(fixture.dataDir).values()].map((bytes) => bytes.toString('latin1')).join('');

  test('have their secrets removed from the rows and the server files', async () => {
    const history = new History();
    history.append(revision('new', 'PLANTED-in-the-log'));
    const { source, variables } = revision('old', 'PLANTED-in-a-row') as {
      source: string;
      variables: object;
    };
    await database.query(
      (client) => client.$executeRaw`
        INSERT INTO stack_revision
          (cluster_id, stack_id, revision, stack_name, log_index, at, deployed_by, source, variables)
        VALUES (${history.clusterId}, 'old', 1, 'shop', 1, now(), 'ada', ${source}, ${JSON.stringify(variables)}::jsonb)`,
    );
    expect(files()).toContain('PLANTED-in-a-row');
    const projector = history.projector();
    projector.start();
    await until('the log is projected', () => projector.projectedIndex === 1);
    const purge = sql`SELECT 1 FROM projection_cursor WHERE cluster_id = ${`${history.clusterId}/purge`}`;
    await until('the files are purged', async () => (await database.rows(purge)).length === 0, 60_000);
    await projector.stop();
    const rows = await database.query((client) =>
      client.stackRevision.findMany({ where: { clusterId: history.clusterId } }),
    );
    const clean = (revision('', '<unchanged>') as { source: string }).source;
    expect(rows.map((row) => cipher.decrypt(row)).map((row) => [row.source, row.variables])).toEqual([
      [clean, { TAG: '1', PW: '<unchanged>' }],
      [clean, { TAG: '1', PW: '<unchanged>' }],
    ]);
    expect(files().match(/PLANTED[\w-]*/g)).toBeNull();
  });
});

describe('through the API', () => {
  test('lists audit entries and events newest first, with filters and pagination', async () => {
    const cluster = new FakeCluster();
    const apiServer = await TestApiServer.start(cluster.first, { database });
    try {
      const client = apiServer.local();
      for (const name of ['a', 'b', 'c']) {
        await client.call('createService', {
          body: { name, task: { container: { image: 'x' } }, mode: { type: 'replicated', replicas: 1 } },
        });
      }
      await client.call('scaleService', { params: { service: 'b' }, body: { replicas: 4 } });
      await until('it is projected', () => apiServer.projector.projectedIndex === cluster.logIndex);
      const all = await client.call('listAudit', { query: {} });
      expect(all.source).toBe('database');
      expect(all.items.map(({ action, target }) => `${action} ${target.name ?? ''}`)).toEqual([
        'service.scale b',
        'service.create c',
        'service.create b',
        'service.create a',
      ]);
      expect(all.items[0]).toMatchObject({
        actor: { name: 'local:root@manager-1', via: 'cli' },
        detail: 'mode.replicas 1 -> 4',
        outcome: 'ok',
      });
      const seen: string[] = [];
      let cursor: string | undefined;
      do {
        const page = await client.call('listAudit', {
          query: defined({ limit: 3, action: 'service.', cursor }),
        });
        seen.push(...page.items.map(({ id }) => id));
        cursor = page.next;
      } while (cursor !== undefined);
      expect(seen).toEqual(all.items.map(({ id }) => id));
      const events = await client.call('listEvents', { query: { target: 'b', action: 'service.updated' } });
      expect(events.items).toMatchObject([{ action: 'service.updated', target: { name: 'b' } }]);
      const named = await client.call('listEvents', { query: { name: ['b', 'z'], action: 'service.' } });
      expect([...new Set(named.items.map(({ target }) => target.name))]).toEqual(['b']);
      const { items } = await client.call('listServiceRevisions', { params: { service: 'b' } });
      expect(items).toMatchObject([
        { number: 2, spec: { mode: { replicas: 4 } } },
        { number: 1, spec: { mode: { replicas: 1 } } },
      ]);
    } finally {
      await apiServer.stop();
    }
  });

  test('filters by project, in the database and in the store', async () => {
    const cluster = new FakeCluster();
    const own = fixture.external();
    await own.start();
    const apiServer = await TestApiServer.start(cluster.first, { database: own });
    try {
      for (const project of [undefined, 'staging', 'production']) {
        const fields = { action: 'planted', target: { kind: 'service' }, ...(project && { project }) };
        const events = [{ ...fields, severity: 'info', message: '' } as const];
        await cluster.first.update({ actor: ACTOR, requestId: 'r', audit: fields, events }, () => undefined);
      }
      await until('it is projected', () => apiServer.projector.projectedIndex === cluster.logIndex);
      const reader = new HistoryReader(cluster.first, own);
      const withoutDatabase = new HistoryReader(cluster.first, fixture.external());
      for (const [projects, expected] of [
        [undefined, ['production', 'staging', undefined]],
        [['staging'], ['staging']],
        [
          ['default', 'production'],
          ['production', undefined],
        ],
        [[], []],
      ] as const) {
        const query = { action: ['planted'], projects };
        for (const page of [reader.audit(query), reader.events(query), withoutDatabase.events(query)]) {
          expect((await page).items.map(({ project }) => project)).toEqual(expected);
        }
      }
    } finally {
      await apiServer.stop();
      await own.stop();
    }
  });

  test('text that PostgreSQL cannot store does not block projection', async () => {
    const cluster = new FakeCluster();
    const own = fixture.external();
    await own.start();
    const apiServer = await TestApiServer.start(cluster.first, { database: own });
    try {
      const client = apiServer.local();
      const labels = { 'a\0': 'b\0c', half: '\ud83d', plain: String.raw`\u0000 \\u0000 🐝` };
      await client.call('createService', {
        body: { name: 'odd', labels, task: { container: { image: 'x' } }, mode: { type: 'global' } },
      });
      await client.call('createConfig', { body: { name: 'after-odd', data: 'eA==' } });
      await until('it is projected', () => apiServer.projector.projectedIndex === cluster.logIndex, 5000);
      const { items } = await client.call('listServiceRevisions', { params: { service: 'odd' } });
      expect(items[0]?.spec.labels).toEqual({ 'a\ufffd': 'b\ufffdc', half: '\ufffd', plain: labels.plain });
      const audit = await client.call('listAudit', { query: { action: 'config.' } });
      expect(audit.items.map(({ target }) => target.name)).toEqual(['after-odd']);
      await expect(client.call('listAudit', { query: { actor: 'a\0' } })).rejects.toMatchObject({
        code: 'invalid_argument',
        message: expect.stringContaining('NUL'),
      });
    } finally {
      await apiServer.stop();
      await own.stop();
    }
  });

  test('a database outage affects only the history, which catches up afterwards', async () => {
    const own = crashFixture.embedded();
    await own.start();
    const cluster = new FakeCluster();
    const apiServer = await TestApiServer.start(cluster.first, { database: own });
    try {
      const client = apiServer.local();
      const create = (name: string): Promise<unknown> =>
        client.call('createConfig', { body: { name, data: 'eA==' } });
      await create('before');
      await until('it is projected', () => apiServer.projector.projectedIndex === cluster.logIndex);
      const pid = Number(readFileSync(join(crashFixture.dataDir, 'postmaster.pid'), 'utf8').split('\n')[0]);
      process.kill(pid, 'SIGKILL');
      await until('the loss is noticed', () => own.reason !== undefined);
      await create('during');
      const failure: unknown = await client.call('listAudit', { query: {} }).catch((error: unknown) => error);
      expect(failure).toMatchObject({
        code: 'unavailable',
        message: expect.stringContaining('history database'),
      });
      expect((await client.call('listEvents', { query: {} })).source).toBe('store');
      expect(await client.call('getHealth')).toMatchObject({ deps: { db: 'down' }, quorum: true });
      await until('the server is back', () => own.reason === undefined, 20_000);
      await until('it is projected', () => apiServer.projector.projectedIndex === cluster.logIndex, 20_000);
      const { items } = await client.call('listAudit', { query: { action: 'config.' } });
      expect(items.map(({ target }) => target.name)).toEqual(['during', 'before']);
    } finally {
      await apiServer.stop();
      await own.stop();
    }
  }, 60_000);
});

/** Signals a process and tolerates that it has exited: the server's children are short-lived. */
function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    expect(existsSync(`/proc/${String(pid)}/exe`)).toBe(false);
  }
}

describe('hourly usage', () => {
  const HOUR = 3_600_000;

  function replicaOf(history: UsageHistory): UsageReplica {
    const replica = new UsageReplica(history, processTimers);
    replica.position = { untilMs: 1 };
    return replica;
  }

  function write(archive: UsageHours, replica: UsageReplica, nowMs: number): Promise<number> {
    const ports = { clock: new ManualClock(nowMs), timers: processTimers, archive };
    return new UsageArchiver(ports, replica).reconcile();
  }

  test('is written once by concurrent managers and expires after 31 days', async () => {
    const nowMs = 500_000 * HOUR + 0.5 * HOUR;
    const clusterId = 'hours';
    const ports = { status: () => ({ clusterId }) as ControlPlaneStatus };
    const history = new UsageHistory();
    for (let atMs = nowMs - 5 * HOUR; atMs < nowMs; atMs += 30_000) {
      history.prune(atMs);
      history.record('node', 'n1', atMs, [Math.floor((nowMs - atMs - 1) / HOUR) + 1]);
      history.record('task', 't1', atMs, [1]);
    }
    const managers = [new UsageHours(ports, database), new UsageHours(ports, database)];
    await Promise.all(managers.map((manager) => write(manager, replicaOf(history), nowMs)));
    const other = new UsageHistory();
    other.record('node', 'n1', nowMs - HOUR, [99]);
    await write(new UsageHours(ports, database), replicaOf(other), nowMs);
    const read = async (days: number): Promise<(number | null)[]> => {
      const span = { fromMs: nowMs - days * 24 * HOUR, untilMs: nowMs };
      const steps = await managers[0]!.read('node', 'n1', span);
      expect(steps.count).toBe(days * 24 + 1);
      return steps.column(0, 1).filter((value) => value !== null);
    };
    expect(await read(31)).toEqual([5, 5, 4, 3, 2].map((value) => expect.closeTo(value, 1) as number));
    const rows = await database.query(
      (client) => client.$queryRaw<unknown[]>`SELECT 1 FROM usage_hour WHERE cluster_id = ${clusterId}`,
    );
    expect(rows).toHaveLength(5);
    const laterMs = nowMs + 32 * 24 * HOUR;
    const later = new UsageHistory();
    later.record('cluster', 'all', laterMs - 13 * HOUR, [1]);
    await write(managers[1]!, replicaOf(later), laterMs);
    expect(await read(31)).toEqual([]);
  });

  test('counts the empty latency buckets of a route as zero', async () => {
    const nowMs = 500_000 * HOUR + 0.5 * HOUR;
    const hours = new UsageHours({ status: () => ({ clusterId: 'routes' }) as ControlPlaneStatus }, database);
    const history = new UsageHistory();
    history.record('route', 'web', nowMs - 2 * HOUR, [4, 0, 0, 4, 0]);
    history.record('route', 'web', nowMs - HOUR, [4, 0, 0, 0, 4]);
    await write(hours, replicaOf(history), nowMs);
    const steps = await hours.read('route', 'web', { fromMs: nowMs - 2 * HOUR, untilMs: nowMs });
    expect(steps.column(3, 0)).toEqual([expect.closeTo(4), 0, null]);
  });

  test('includes backfilled hours', async () => {
    const nowMs = 500_000 * HOUR + 0.5 * HOUR;
    const hours = new UsageHours(
      { status: () => ({ clusterId: 'late-hours' }) as ControlPlaneStatus },
      database,
    );
    const history = new UsageHistory();
    const replica = replicaOf(history);
    const countHours = async (): Promise<number> => {
      await write(hours, replica, nowMs);
      const steps = await hours.read('node', 'n1', { fromMs: nowMs - 24 * HOUR, untilMs: nowMs });
      return steps.column(0, 0).filter((value) => value !== null).length;
    };
    expect(await countHours()).toBe(0);
    history.record('node', 'n1', nowMs - 2 * HOUR, [1]);
    expect(await countHours()).toBe(0);
    await replica.backfill({ untilMs: nowMs, widths: {}, series: [] });
    expect(await countHours()).toBe(1);
  });
});

describe('a connection terminated in a transaction', () => {
  const terminations: Record<string, (tx: Executor) => Promise<unknown>> = {
    'during a statement': (tx) => tx.rows(sql`SELECT pg_terminate_backend(pg_backend_pid())`),
    'between two statements': async (tx) => {
      const [own] = await tx.rows<{ pid: number }>(sql`SELECT pg_backend_pid() AS pid`);
      // Returns when that backend has exited.
      await database.rows(sql`SELECT pg_terminate_backend(${own?.pid ?? null}, 4000)`);
      await database.rows(sql`SELECT 1`);
    },
  };

  test.each(Object.entries(terminations))(
    '%s causes a temporary outage and no uncaught exception',
    async (_, end) => {
      const interrupted = fixture.external();
      await interrupted.start();
      const uncaught: Error[] = [];
      const recordError = (error: Error): number => uncaught.push(error);
      process.on('uncaughtExceptionMonitor', recordError);
      try {
        const failure: unknown = await interrupted
          .transaction(async (tx) => {
            await tx.rows(sql`CREATE TABLE half_done (id int)`);
            await end(tx);
          })
          .catch((error: unknown) => error);
        expect(failure).toMatchObject({ code: 'unavailable' });
        await until('it is back', () => interrupted.state === 'ok', 30_000);
        expect(await interrupted.rows(sql`SELECT to_regclass('half_done') AS found`)).toEqual([
          { found: null },
        ]);
        expect(uncaught).toEqual([]);
      } finally {
        process.off('uncaughtExceptionMonitor', recordError);
        await interrupted.stop();
      }
    },
  );
});

describe('embedded server', () => {
  test('is reported as down while it hangs and recovers without a restart', async () => {
    const hung = crashFixture.embedded();
    try {
      await hung.start();
      const pid = Number(readFileSync(join(crashFixture.dataDir, 'postmaster.pid'), 'utf8').split('\n')[0]);
      // Stop the server first, so that it cannot reap or start children.
      process.kill(pid, 'SIGSTOP');
      const children = readFileSync(`/proc/${String(pid)}/task/${String(pid)}/children`, 'utf8')
        .trim()
        .split(' ');
      const all = [pid, ...children.map(Number)];
      all.forEach((one) => {
        signal(one, 'SIGSTOP');
      });
      const failure: unknown = await hung
        .query((client) => client.$queryRaw`SELECT 1`)
        .catch((error: unknown) => error);
      expect(failure).toMatchObject({ code: 'unavailable' });
      expect(hung.state).toBe('down');
      all.forEach((one) => {
        signal(one, 'SIGCONT');
      });
      await until('it is back', () => hung.state === 'ok', 30_000);
      expect(Number(readFileSync(join(crashFixture.dataDir, 'postmaster.pid'), 'utf8').split('\n')[0])).toBe(
        pid,
      );
    } finally {
      await hung.stop();
    }
  }, 60_000);

  test('is adopted after its manager is killed, and stops with the new manager', async () => {
    const next = crashFixture.embedded();
    try {
      const child = spawn(
        process.execPath,
        [
          '--import',
          'tsx',
          join(dirname(fileURLToPath(import.meta.url)), 'database-child.ts'),
          crashFixture.dataDir,
          join(crashFixture.dir, 'run'),
        ],
        { stdio: ['ignore', 'pipe', 'inherit'] },
      );
      const [output] = (await once(child.stdout, 'data')) as [Buffer];
      expect(output.toString()).toBe('ready\n');
      const pid = Number(readFileSync(join(crashFixture.dataDir, 'postmaster.pid'), 'utf8').split('\n')[0]);
      child.kill('SIGKILL');
      await once(child, 'exit');
      await next.start();
      expect(next.reason).toBeUndefined();
      expect(Number(readFileSync(join(crashFixture.dataDir, 'postmaster.pid'), 'utf8').split('\n')[0])).toBe(
        pid,
      );
      await next.stop();
      expect(existsSync(join(crashFixture.dataDir, 'postmaster.pid'))).toBe(false);
    } finally {
      await next.stop();
    }
  }, 60_000);

  test('reports an unavailable external server without its password', async () => {
    // Accepts connections but is not a database.
    const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const external = new Database({
      mode: 'external',
      url: `postgresql://skep:hunter2secret@127.0.0.1:${String(port)}/none`,
      dataDir: '',
      runDir: '',
      logger: silent,
    });
    await external.start();
    expect(external.state).toBe('down');
    expect(external.reason).toMatch(/^the history database is not available: ./);
    expect(external.reason).not.toContain('hunter2secret');
    await external.stop();
    server.close();
  });
});
