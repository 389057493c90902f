import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { Database } from '../src/history/database.ts';
import { connect } from '../src/history/postgres-address.ts';
import { Projector } from '../src/history/projector.ts';
import { FakeCluster } from './fake-cluster.ts';
import { DatabaseFixture, cipher, silent } from './test-database.ts';

/** PgBouncer refuses to run as root. */
const NOBODY = { uid: 65_534, gid: 65_534 };
const fixture = new DatabaseFixture();
const poolDir = join(fixture.dir, 'pool');
const POOLED = `postgresql://skep@/pooled?host=${encodeURIComponent(poolDir)}&port=6432`;
let pool: ChildProcess;

/** Starts PgBouncer in transaction pooling mode, where a client holds a server connection for one transaction only. */
beforeAll(async () => {
  const embedded = fixture.embedded();
  await embedded.start();
  await embedded.query((client) => client.$executeRaw`CREATE DATABASE pooled`);
  mkdirSync(poolDir);
  chownSync(poolDir, NOBODY.uid, NOBODY.gid);
  const config = join(poolDir, 'pgbouncer.ini');
  writeFileSync(
    config,
    `[databases]
pooled = host=${join(fixture.dir, 'run')} port=5432 dbname=pooled user=skep
[pgbouncer]
pool_mode = transaction
default_pool_size = 3
auth_type = any
listen_port = 6432
unix_socket_dir = ${poolDir}
`,
  );
  pool = spawn('pgbouncer', ['--quiet', config], { ...NOBODY, stdio: 'ignore' });
  await until(() => existsSync(join(poolDir, '.s.PGSQL.6432')));
}, 60_000);

afterAll(async () => {
  if (pool.exitCode === null) {
    pool.kill('SIGINT');
    await once(pool, 'exit');
  }
  await fixture.remove();
});

test('managers that start concurrently share one history behind PgBouncer', async () => {
  const databases = Array.from(
    { length: 3 },
    () => new Database({ mode: 'external', url: POOLED, dataDir: '', runDir: '', logger: silent }),
  );
  await Promise.all(databases.map((database) => database.start()));
  expect(databases.map(({ reason }) => reason)).toEqual([undefined, undefined, undefined]);

  const cluster = new FakeCluster();
  const target = { kind: 'service', name: 'web' };
  const actor = { name: 'user:ada', from: '10.0.0.9', via: 'cli' } as const;
  const context = { actor, requestId: 'r', audit: { action: 'service.update', target } };
  for (let index = 0; index < 20; index += 1) {
    await cluster.first.update(context, () => undefined);
  }
  const projectors = databases.map(
    (database) =>
      new Projector({
        source: cluster.first,
        database,
        clusterId: () => cluster.clusterId,
        cipher: () => cipher,
        logger: silent,
      }),
  );
  await Promise.all(projectors.map((projector) => projector.projectBatch()));
  expect(await databases[0]?.query((client) => client.auditEntry.count())).toBe(20);
  await Promise.all(databases.map((database) => database.stop()));

  const direct = await connect({ host: join(fixture.dir, 'run'), user: 'skep', database: 'pooled' });
  const { rows } = await direct.query("SELECT 1 FROM pg_locks WHERE locktype = 'advisory'");
  await direct.end();
  expect(rows, 'locks left with the connections of the pool').toEqual([]);
});
