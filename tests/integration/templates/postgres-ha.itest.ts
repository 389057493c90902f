import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { testSize } from '@skep/kernel/testing';
import { mustCall } from '@skep/lab';
import type { Task } from '@skep/model';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { LabFixture } from '../lab-fixture.ts';
import { debianBaseOf } from './debian-base.ts';
import { RowWriters } from './row-writers.ts';

/**
 * Deploys the unchanged template, with its own Dockerfile. One client writes through each node all the time, so one of
 * them is always on the wrong side of a partition. The tests run in order and share state.
 */
const fixture = new LabFixture({ hosts: 4, managers: 3, readsHistory: false });
vi.setConfig({ testTimeout: 600_000, hookTimeout: 1_200_000 });

const HOSTS = ['h1', 'h2', 'h3'];
const SPARE = 'h4';
/** Patroni's `ttl` in the template. */
const LEASE_MS = 20_000;
const WAIT = { timeout: 240_000, interval: 500 };
/** Has characters that a shell or SQL would interpret. */
const PASSWORD = `pa$s w'o"rd`;
let writers: RowWriters;
let baseImage = '';
/** The hosts that have a member. */
let hosts = HOSTS;

const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
const deploy = (...args: string[]): Promise<string> =>
  swarm('stack deploy --detach --template postgres-ha -e PORT=5433 pg', ...args);

function psqlThrough(host: string): string[] {
  const server = `host=${fixture.lab.host(host).paths.address} port=5433 user=app connect_timeout=2`;
  return ['env', `PGPASSWORD=${PASSWORD}`, 'psql', '-XqAt', '-v', 'ON_ERROR_STOP=1', server];
}

async function query(sql: string, host = 'h1'): Promise<string> {
  const result = await fixture.client(...psqlThrough(host), '-c', sql);
  expect(result.exitCode, result.stderr).toBe(0);
  return result.stdout.trim();
}

async function activeTasks(service: string): Promise<Task[]> {
  const request = { method: 'GET', path: `/api/v1/tasks?service=${service}` };
  const { items } = (await mustCall(fixture.lab.host('h1').paths.apiSocket, request)) as { items: Task[] };
  return items.filter(({ desiredState }) => desiredState === 'running');
}

const hostOf = async ({ nodeId = '' }: Task): Promise<string> =>
  fixture.dockerOk('h1', 'node inspect --format {{.Description.Hostname}}', nodeId);

/** Waits until all members are back, and returns the primary followed by the standbys. */
function healthyMembers(): Promise<Task[]> {
  const roles = (tasks: Task[]) => tasks.map(({ status }) => status.readiness ?? status.state).sort();
  return vi.waitFor(async () => {
    const members = await activeTasks('pg_db');
    expect(roles(members)).toEqual(['ready', 'standby', 'standby']);
    expect(roles(await activeTasks('pg_etcd'))).toEqual(['ready', 'ready', 'ready']);
    // A node that has just returned may not have reported yet, so each one must lead to a primary with both standbys.
    for (const host of hosts) {
      expect(await query('SHOW synchronous_standby_names', host)).toMatch(/^ANY 1 \(db\d,db\d\)$/);
    }
    return members.toSorted(
      (a, b) => Number(b.status.readiness === 'ready') - Number(a.status.readiness === 'ready'),
    );
  }, WAIT);
}

/** The timeline grows by one with each promotion. */
const timeline = async (host = 'h1'): Promise<number> =>
  Number.parseInt(await query('SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)', host), 16);

async function logLines(pattern: RegExp): Promise<string[]> {
  const { stdout, stderr } = await fixture.swarm('h1', 'service logs --timestamps pg_db');
  return `${stdout}${stderr}`.split('\n').filter((line) => pattern.test(line));
}

/** Explains an unexpected promotion. */
async function roleChanges(): Promise<string> {
  const lines = await logLines(/promot|demot|switchover/i);
  return [...lines.slice(-40), await swarm('service ps pg_db')].join('\n');
}

async function writesResume(): Promise<void> {
  const count = writers.rows.length;
  await vi.waitFor(() => expect(writers.rows.length).toBeGreaterThan(count + 20), WAIT);
}

/** Runs a disruption under load, waits for the recovery, and looks for every acknowledged row. */
async function expectNoLoss(title: string, disrupt: (members: Task[]) => Promise<void>): Promise<void> {
  const members = await healthyMembers();
  await writesResume();
  const startMs = performance.now();
  await disrupt(members);
  await healthyMembers();
  await writesResume();
  const acknowledged = writers.rows.map(({ id }) => id);
  const stored = new Set((await query('SELECT id FROM acks')).split('\n'));
  expect(acknowledged.filter((id) => !stored.has(id))).toEqual([]);
  const pause = (writers.longestPauseMs(startMs) / 1000).toFixed(1);
  process.stdout.write(
    `${title}: writes paused for ${pause} s; all ${String(acknowledged.length)} acknowledged rows exist\n`,
  );
}

const othersOf = (host: string): string[] => HOSTS.filter((other) => other !== host);

const FAULTS = {
  crash: {
    inject: (host: string) => fixture.lab.crash(host),
    repair: (host: string) => fixture.lab.start(host),
  },
  partition: {
    inject: (host: string) => fixture.lab.switch.partition([host], [...othersOf(host), SPARE]),
    repair: () => fixture.lab.switch.heal(),
  },
};

beforeAll(async () => {
  const [, indented = ''] =
    /dockerfile_inline: \|\n((?: {8}.*\n)+)/.exec(await swarm('template show postgres-ha')) ?? [];
  const { image, archive } = await debianBaseOf(indented.replaceAll(/^ {8}/gm, ''));
  baseImage = image;
  await fixture.dockerOk(
    'h1',
    'import --change',
    'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin',
    archive,
    image,
  );
  await swarm('node update --availability pause', SPARE);
  await deploy('-e', `PASSWORD=${PASSWORD}`);
  await healthyMembers();
  await query('CREATE TABLE acks (id uuid PRIMARY KEY)');
  writers = new RowWriters(HOSTS.map((host) => fixture.lab.client(psqlThrough(host))));
});

afterAll(() => writers.stop());

const ROUNDS = Array.from({ length: testSize({ gate: 1, soak: 10 }) }, (_, round) =>
  (['crash', 'partition'] as const).map((fault) => [fault, round + 1] as const),
).flat();

test.each(ROUNDS)('a %s of the primary’s node loses no acknowledged row (%i)', (fault) =>
  expectNoLoss(fault, async ([primary]) => {
    const [host, before] = [await hostOf(primary!), await timeline()];
    await FAULTS[fault].inject(host);
    await vi.waitFor(async () => expect(await timeline(othersOf(host)[0])).toBeGreaterThan(before), WAIT);
    await writesResume();
    await FAULTS[fault].repair(host);
  }),
);

test('a new image is rolled out to all members with one switchover', () =>
  expectNoLoss('update', async (members) => {
    const [old, before] = [
      [...members, ...(await activeTasks('pg_etcd'))].map(({ id }) => id),
      await timeline(),
    ];
    writeFileSync(join(fixture.folder, 'Dockerfile'), `FROM ${baseImage}\nENV REVISION=2\n`);
    await swarm('build --tag', baseImage, fixture.folder);
    await deploy();
    await vi.waitFor(async () => {
      const tasks = [...(await activeTasks('pg_db')), ...(await activeTasks('pg_etcd'))];
      expect(tasks.filter(({ id }) => !old.includes(id))).toHaveLength(old.length);
    }, WAIT);
    await healthyMembers();
    expect(await timeline(), await roleChanges()).toBe(before + 1);
    // Patroni does not retry such an error of a stopping etcd. A primary that gets one for its lease demotes itself.
    expect(await logLines(/Unknown error.*error reading from server/)).toEqual([]);
    expect((await fixture.swarm('h1', 'logs', members[0]!.id)).stderr).toContain(
      'received switchover request',
    );
  }));

test('a drain of the primary’s node switches over', () =>
  expectNoLoss('drain', async ([primary]) => {
    const [host, before] = [await hostOf(primary!), await timeline()];
    await swarm('node drain --yes --detach', host);
    await vi.waitFor(async () => expect(await timeline()).toBe(before + 1), WAIT);
    await swarm('node activate', host);
  }));

test('a primary without standbys acknowledges nothing, and all nodes recover from an outage', () =>
  expectNoLoss('outage', async ([primary]) => {
    const host = await hostOf(primary!);
    await Promise.all(othersOf(host).map((other) => fixture.lab.crash(other)));
    const crashedAtMs = performance.now();
    await vi.waitFor(() => expect(writers.longestPauseMs(crashedAtMs)).toBeGreaterThan(LEASE_MS), WAIT);
    // An acknowledgement may have been on its way.
    expect(writers.rows.filter(({ atMs }) => atMs > crashedAtMs).length).toBeLessThanOrEqual(HOSTS.length);
    await fixture.lab.crash(host);
    await Promise.all(HOSTS.map((each) => fixture.lab.start(each)));
  }));

test('the dump of the scheduled job restores a table', async () => {
  await query("CREATE TABLE orders AS SELECT 'tea' AS item");
  await swarm('schedule run pg_dump');
  await query('DROP TABLE orders');
  await swarm('run pg_dump sh -c', 'pg_restore -d app --table orders --single-transaction /dumps/*.dump');
  expect(await query('SELECT item FROM orders')).toBe('tea');
});

test('a backup of the members’ volumes causes no failover', () =>
  expectNoLoss('backup', async () => {
    const before = await timeline();
    // The manager runs as a dedicated user.
    chmodSync(fixture.folder, 0o777);
    const body = {
      destination: { type: 'folder', path: fixture.folder },
      frequency: { type: 'interval', intervalMs: 86_400_000 },
      retention: { last: 1 },
      passphrase: 'only for this test, of course',
    };
    await mustCall(fixture.lab.host('h1').paths.apiSocket, {
      method: 'PUT',
      path: '/api/v1/cluster/backup-schedule',
      body,
    });
    await swarm(
      'backup run',
      ...['1', '2', '3'].flatMap((slot) => ['--volume', `pg_data-${slot}`, '--volume', `pg_etcd-${slot}`]),
    );
    expect(await timeline()).toBe(before);
  }));

test('the members of a lost node are rebuilt on another one', () =>
  expectNoLoss('lost standby', async ([, ...standbys]) => {
    const lost = (await Promise.all(standbys.map(hostOf))).find((host) => host !== 'h1') ?? '';
    const volumes = [];
    for (const [service, name] of [
      ['pg_db', 'pg_data'],
      ['pg_etcd', 'pg_etcd'],
    ] as const) {
      const tasks = await activeTasks(service);
      const slot = tasks[(await Promise.all(tasks.map(hostOf))).indexOf(lost)]?.slot;
      volumes.push(`${name}-${String(slot)}`);
    }
    await fixture.lab.crash(lost);
    hosts = [...othersOf(lost), SPARE];
    await vi.waitFor(async () => expect(await swarm('node ls')).toMatch(new RegExp(`${lost} +down`)), WAIT);
    await swarm('node activate', SPARE);
    for (const volume of volumes) {
      await swarm(`volume use ${volume} --node ${SPARE} --empty --detach`);
    }
  }));
