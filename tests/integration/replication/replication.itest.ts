import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { BackupJobView, VolumePlacementView, VolumeSetView } from '@skep/contract';
import { present } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';
import { mustCall } from '@skep/lab';
import { afterAll, expect, test, vi } from 'vitest';

import { waitSettled } from '../cluster-view.ts';
import { DISTINCT_SUMS, HOST_MOUNTS, psql } from '../database-stack.ts';
import { LabFixture } from '../lab-fixture.ts';
import { replicatedStack } from './replicated-stack.ts';

/** The promises of docs/replication.md, for PostgreSQL and SQLite under load. The tests run in order and share state. */
const fixture = new LabFixture({ hosts: 4, managers: 3, readsHistory: false });
vi.setConfig({ testTimeout: 300_000 });

const HOSTS = ['h1', 'h2', 'h3', 'h4'];
const POLL = { timeout: 120_000, interval: 250 };
const VOLUME = 'shop_data';
const DATABASES = ['postgres', 'sqlite'] as const;
type Database = (typeof DATABASES)[number];
const { folder } = fixture;

/** The periods whose writes a failover or a restore has reported as lost. */
const lostPeriods: { readonly fromMs: number; readonly toMs: number }[] = [];
const outages: number[] = [];

const api = async <T>(method: string, path: string, body?: unknown): Promise<T> =>
  (await mustCall(fixture.lab.host('h1').paths.apiSocket, { method, path: `/api/v1${path}`, body })) as T;

const readSet = async (volume = VOLUME): Promise<VolumeSetView> =>
  present((await api<{ items: VolumeSetView[] }>('GET', `/volume-sets?volume=${volume}`)).items[0], 'set');
const primary = async (): Promise<string> => present((await readSet()).primary, 'primary').node;

const divergedCopies = async (): Promise<VolumePlacementView[]> =>
  (await api<{ items: VolumePlacementView[] }>('GET', '/volume-placements')).items.filter(
    (each) => each.divergedFrom,
  );

function acknowledged(database: Database): { readonly id: string; readonly atMs: number }[] {
  const file = join(folder, database);
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
  return lines.map((line) => line.split(' ')).map(([id = '', atMs]) => ({ id, atMs: Number(atMs) }));
}

async function waitForWrites(sinceMs = Date.now()): Promise<void> {
  for (const database of DATABASES) {
    await expect.poll(() => acknowledged(database).at(-1)?.atMs ?? 0, POLL).toBeGreaterThan(sinceMs);
  }
}

async function storedRows(database: Database): Promise<Set<string>> {
  const command =
    database === 'postgres'
      ? [
          'shop_client',
          ...psql(
            `select id::text from orders union all select 'sums ' || sums from (${DISTINCT_SUMS}) as s`,
          ),
        ]
      : [
          'shop_lite',
          '/usr/bin/sqlite3',
          '-cmd',
          '.timeout 5000',
          '/lite/db',
          "select id from orders union all select 'sums 1'",
        ];
  return new Set((await fixture.swarmOk('h1', 'exec', ...command)).split('\n'));
}

/** Returns the SQLite rows that are lost. */
async function expectConsistentData(): Promise<string[]> {
  await waitForWrites();
  await waitSettled(fixture.lab).catch(() => undefined);
  const lost: Record<string, string[]> = {};
  for (const database of DATABASES) {
    const rows = acknowledged(database);
    const stored = await storedRows(database);
    const missing = rows.filter(({ id }) => !stored.has(id));
    expect(
      missing.filter(({ atMs }) => !lostPeriods.some(({ fromMs, toMs }) => atMs >= fromMs && atMs <= toMs)),
    ).toEqual([]);
    expect(stored).toContain('sums 1');
    lost[database] = missing
      .filter(({ atMs }) => atMs >= (lostPeriods.at(-1)?.fromMs ?? 0))
      .map(({ id }) => id);
  }
  expect(existsSync(join(folder, 'faults'))).toBe(false);
  return lost['sqlite'] ?? [];
}

async function waitForStandby(): Promise<void> {
  const isProtected = ({ standbys, problems, transfer }: VolumeSetView): boolean =>
    standbys.length === 1 &&
    (standbys[0]?.lagMs ?? Infinity) < 10_000 &&
    standbys[0]?.state === 'current' &&
    problems.length === 0 &&
    !transfer;
  await expect
    .poll(() => readSet().then((set) => (isProtected(set) ? 'protected' : set)), POLL)
    .toBe('protected');
}

async function deploy(settings: object): Promise<string> {
  const file = join(folder, 'compose.yaml');
  writeFileSync(file, replicatedStack(fixture.image, folder, settings));
  const result = await fixture.swarm('h1', 'stack', 'deploy', '-c', file, 'shop');
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  return result.stdout + result.stderr;
}

async function waitForFailover(from: string, sinceMs: number): Promise<void> {
  const read = () =>
    readSet().then(
      ({ lastFailover }) => lastFailover,
      () => undefined,
    );
  await expect.poll(async () => (await read())?.atMs ?? 0, POLL).toBeGreaterThan(sinceMs);
  const { fromNode, stateAtMs, atMs } = present(await read(), 'failover');
  expect(fromNode).toBe(from);
  lostPeriods.push({ fromMs: stateAtMs, toMs: atMs });
  await waitForWrites(atMs);
}

const cutOff = (host: string): Promise<void> =>
  fixture.lab.switch.partition(
    [host],
    HOSTS.filter((other) => other !== host),
  );

afterAll(() => {
  const seconds = outages.toSorted((a, b) => a - b).map((ms) => (ms / 1000).toFixed(1));
  process.stderr.write(`seconds until both databases wrote again: ${seconds.join(' ')}\n`);
});

test('existing volumes are converted without loss, and get a standby', async () => {
  await deploy({});
  await waitForWrites();
  expect(await deploy({ standbys: 1, failover: { mode: 'automatic', 'max-lag': '15s' } })).toContain(
    'restarts once',
  );
  await waitForStandby();
  expect((await readSet()).volumes).toEqual(['shop_counter', VOLUME, 'shop_lite']);
  expect(await expectConsistentData()).toEqual([]);
});

test('a switchover and a drain lose nothing, and leave no copy behind', async () => {
  const first = await primary();
  await fixture.swarmOk('h2', 'volume', 'promote', VOLUME);
  await waitForStandby();
  const second = await primary();
  expect(second).not.toBe(first);
  await fixture.swarmOk('h1', 'node', 'drain', second);
  await expect.poll(primary, POLL).toBe(first);
  await fixture.swarmOk('h1', 'node', 'activate', second);
  await waitForStandby();
  await expectConsistentData();
  expect(await divergedCopies()).toEqual([]);
});

const rounds = Array.from({ length: testSize({ gate: 1, soak: 20 }) }, (_, index) => index + 1);

test.each(rounds.flatMap((round) => ['crash', 'partition'].map((fault) => [fault, round] as const)))(
  'after %s %d, the standby has all rows up to its reported time, and the old node keeps the others',
  async (fault) => {
    const { lab } = fixture;
    const host = await primary();
    const startMs = Date.now();
    await (fault === 'crash' ? lab.crash(host) : cutOff(host));
    try {
      await waitForFailover(host, startMs);
      outages.push(Date.now() - startMs);
    } finally {
      await (fault === 'crash' ? lab.start(host) : lab.switch.heal());
    }
    await waitForStandby();
    const lost = await expectConsistentData();
    const copies = await divergedCopies();
    if (lost.length > 0) {
      const { name } = present(
        copies.find(({ divergedFrom }) => divergedFrom === 'shop_lite'),
        'diverged copy',
      );
      const mounts = [...HOST_MOUNTS, `${name}:/lite`].flatMap((mount) => ['--volume', mount]);
      const query = [fixture.image, '/usr/bin/sqlite3', '/lite/db', 'select id from orders'];
      const kept = (await fixture.dockerOk(host, 'run --rm --network none', ...mounts, ...query)).split('\n');
      expect(kept).toEqual(expect.arrayContaining(lost));
    }
    for (const { name, node } of copies) {
      await fixture.swarmOk('h1', 'volume', 'rm', '--force', name, '--node', node);
    }
  },
);

test('a standby that lags too much waits for a user', async () => {
  const { lab } = fixture;
  const { standbys } = await readSet();
  const host = await primary();
  await lab.switch.drop([present(standbys[0], 'standby').node], [host], ['tcp dport 7946']);
  await expect.poll(async () => (await readSet()).standbys[0]?.lagMs, POLL).toBeGreaterThan(20_000);
  expect((await fixture.swarm('h1', 'doctor')).stdout).toMatch(/standby.*shop_|shop_.*standby/i);
  const startMs = Date.now();
  await lab.crash(host);
  await lab.switch.heal();
  try {
    const problems = () =>
      readSet().then(
        (set) => set.problems.map(({ code }) => code),
        () => [],
      );
    await expect.poll(problems, POLL).toEqual(['failoverLag']);
    await expect
      .poll(async () => (await fixture.swarm('h1', 'volume', 'promote', VOLUME)).stderr, POLL)
      .toContain('--accept-loss');
    await fixture.swarmOk('h1', 'volume', 'promote', VOLUME, '--accept-loss');
    await waitForFailover(host, startMs);
  } finally {
    await lab.start(host);
  }
  await waitForStandby();
  await expectConsistentData();
});

test('a backup freezes nothing, and a restore reaches the standby', async () => {
  const path = join(folder, 'backups');
  mkdirSync(path);
  chmodSync(folder, 0o755);
  chmodSync(path, 0o777);
  const { volumes } = await readSet();
  const schedule = {
    frequency: { type: 'interval', intervalMs: 86_400_000 },
    retention: { last: 2 },
    passphrase: 'only for this test',
  };
  const fromMs = Date.now();
  await api('PUT', '/cluster/backup-schedule', {
    ...schedule,
    destination: { type: 'folder', path },
    volumes,
  });
  const { item } = await api<{ item: BackupJobView }>('POST', '/cluster/backup-jobs', { type: 'backup' });
  const readJob = async () =>
    (await api<{ item: BackupJobView }>('GET', `/cluster/backup-jobs/${item.id}`)).item;
  await expect.poll(async () => (await readJob()).state, POLL).not.toMatch(/queued|running/);
  expect((await readJob()).backup?.volumes?.map(({ frozenMs = 0, error }) => error ?? frozenMs)).toEqual([
    0, 0, 0,
  ]);
  await waitForWrites();

  await fixture.swarmOk('h1', 'volume', 'restore', VOLUME, '--replace');
  lostPeriods.push({ fromMs, toMs: Date.now() });
  await waitForStandby();
  await fixture.swarmOk('h1', 'volume', 'promote', VOLUME);
  expect(await expectConsistentData()).not.toEqual([]);
});

test('a new volume is replicated from its first start, and keeps to its size limit', async () => {
  await fixture.swarmOk(
    'h1',
    'service create --name small --standbys 1 --volume-size 64m --stop-signal KILL --mount source=small,target=/data',
    ...[fixture.image, 'sleep', '9999'],
  );
  const fill = 'dd if=/dev/urandom of=/data/file bs=1M count=100 conv=fsync';
  expect((await fixture.swarm('h1', 'exec', 'small', 'sh', '-c', fill)).stderr).toMatch(
    /quota exceeded|No space left/i,
  );
  await expect
    .poll(async () => (await readSet('small')).problems.map(({ code }) => code), POLL)
    .toEqual(['nearlyFull']);
  await expect
    .poll(async () => (await readSet('small')).standbys.map(({ state }) => state), POLL)
    .toEqual(['current']);
  expect((await fixture.dockerOk('h1', 'service ps --quiet small')).split('\n')).toHaveLength(1);
});

test('the standbys are deleted with the label, and with the volume', async () => {
  const sets = async () => (await api<{ items: VolumeSetView[] }>('GET', '/volume-sets')).items;
  expect(await deploy({})).toContain('standbys of');
  await fixture.swarmOk('h1', 'service rm small');
  await expect
    .poll(
      async () =>
        (
          await fixture.swarm(
            'h1',
            'volume rm --force small --node',
            present((await readSet('small')).primary, 'primary').node,
          )
        ).stderr,
      POLL,
    )
    .not.toMatch(/in use/);
  await expect.poll(sets, POLL).toEqual([]);
  await expectConsistentData();
});
