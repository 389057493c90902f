import {
  chmodSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

import { beforeAll, expect, test, vi } from 'vitest';

import type { BackupRecordView } from '@skep/contract';
import { must, waitUntil } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

/** Tests a stack's schedule with two destinations, and their failures. The tests run in order and share state. */
const fixture = new LabFixture({ hosts: 2, managers: 1 });
vi.setConfig({ testTimeout: 200_000 });
const WAIT = { timeoutMs: 60_000, everyMs: 200 };
const path = (name: string): string => join(fixture.folder, name);
const [primary, secondary] = [path('primary'), path('secondary')];
const SCHEDULE = [
  'backup',
  'schedule',
  '--interval',
  '6h',
  '--directory',
  primary,
  '--no-volumes',
  '--passphrase-file',
  path('passphrase'),
];

const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
const doctor = async (): Promise<string> => (await fixture.swarm('h1', 'doctor')).stdout;
const get = (url: string): Promise<string> =>
  must([
    'curl',
    '--silent',
    '--max-time',
    '20',
    '--unix-socket',
    fixture.lab.host('h1').paths.apiSocket,
    `http://skep${url}`,
  ]);
const backups = async (): Promise<BackupRecordView[]> =>
  (JSON.parse(await get('/api/v1/cluster/backups?stack=shop')) as { items: BackupRecordView[] }).items;

const passphraseMarks = async (names?: string[]): Promise<boolean[]> =>
  (await backups())
    .filter(({ name, rev }) => rev !== undefined && (names?.includes(name) ?? true))
    .map(({ hasOtherPassphrase = false }) => hasOtherPassphrase);

/** A new schedule starts a backup. A check waits in the queue until its retention has ended. */
async function runStackSchedule(): Promise<void> {
  const before = (await backups())[0]?.name;
  await swarm('backup', 'schedule', '--stack', 'shop', '--interval', '1h', '--keep-last', '1');
  await waitUntil('there is a new backup', async () => (await backups())[0]?.name !== before, WAIT);
  await swarm('backup', 'check');
}

/** Manifests, which no two backups share, are smaller than 2 kB. */
function damagePacks(folder: string, minBytes = 0): void {
  for (const name of readdirSync(folder).filter(
    (each) => /shop_db~.*pack$/.test(each) && statSync(join(folder, each)).size > minBytes,
  )) {
    writeFileSync(join(folder, name), readFileSync(join(folder, name)).fill(0, 100, 110));
  }
}

beforeAll(async () => {
  chmodSync(fixture.folder, 0o755);
  for (const folder of [primary, secondary, path('files')]) {
    mkdirSync(folder);
    chmodSync(folder, 0o777);
  }
  writeFileSync(path('passphrase'), 'only for this test, of course\n');
  const app = {
    image: fixture.image,
    command: ['sleep', '9999'],
    stop_signal: 'SIGKILL',
    volumes: ['db:/db', './files:/files'],
    deploy: { placement: { constraints: ['node.hostname==h2'] } },
  };
  writeFileSync(path('compose.yaml'), JSON.stringify({ services: { app }, volumes: { db: {} } }));
  await swarm('stack', 'deploy', '-c', path('compose.yaml'), 'shop');
  await swarm('exec', 'shop_app', 'sh', '-c', 'seq 20000 > /db/rows; echo photo > /files/photo');
  await swarm(...SCHEDULE);
  await swarm('backup', 'schedule', '--secondary', '--directory', secondary);
}, 200_000);

test('both destinations get the volume and the directory of a stack, with their identity', async () => {
  await runStackSchedule();
  const [one, other] = await backups();
  const origin = {
    node: 'h2',
    stack: 'shop',
    revision: 1,
    dataId: expect.any(String) as string,
    clock: expect.any(Object) as object,
  };
  expect(one).toMatchObject({
    state: 'good',
    stack: 'shop',
    volumes: [
      { ...origin, name: path('files'), sizeBytes: 6 },
      { ...origin, name: 'shop_db' },
    ],
  });
  expect([other?.name, other?.volumes]).toEqual([one?.name, one?.volumes]);
});

test('a manual backup of one volume has the others of its task, and deletes nothing', async () => {
  expect(await swarm('backup', 'run', '--volume', 'shop_db')).toMatch(
    /Created and verified.*files: 6 ?B.*shop_db/s,
  );
  expect(await backups()).toHaveLength(4);
  expect(await swarm('backup', 'ls', '--stack', 'shop')).toMatch(
    /manual, selected volumes +good.*stack shop +good/s,
  );
});

test('a restore marks the backups that share a damaged pack, and uses the other destination', async () => {
  damagePacks(primary, 2_000);
  await swarm('volume', 'restore', 'shop_db', '--as', 'copy', '--to', 'h2');
  expect(
    await fixture.dockerOk('h2', 'run', '--rm', '-v', 'copy:/db', fixture.image, 'tail', '-n1', '/db/rows'),
  ).toBe('20000');
  const items = await backups();
  expect(items.filter(({ destination }) => destination === secondary).map(({ state }) => state)).toEqual([
    'good',
    'good',
  ]);
  const name = items[0]?.name ?? '';
  expect(readFileSync(join(primary, `${name}.status`), 'utf8')).toContain('"errorCode":"damaged"');
  expect(await doctor()).toContain(`${name} in ${primary}: damaged`);
  expect(await get('/metrics')).toContain('skep_backup_problems{kind="damaged"} 2');
  await swarm('backup', 'rm', '--force', name);
  expect(
    [primary, secondary].flatMap((folder) => readdirSync(folder)).filter((file) => file.startsWith(name)),
  ).toEqual([]);
});

test('retention reports what it deleted, and keeps the backup from before a volume shrank', async () => {
  const [damaged] = await backups();
  await runStackSchedule();
  expect((await backups())[0]?.expiredBackups).toEqual([damaged?.name]);
  await swarm('exec', 'shop_app', 'sh', '-c', 'echo 1 > /db/rows');
  await runStackSchedule();
  expect(await swarm('backup', 'ls')).toContain('kept because shop_db shrank');
  expect(await doctor()).not.toContain('damaged');
});

test('backups and restores continue while the primary destination is gone', async () => {
  renameSync(primary, path('away'));
  const run = await fixture.swarm('h1', 'backup', 'run');
  expect([run.exitCode, run.stdout, run.stderr]).toEqual([
    0,
    expect.stringContaining(`in ${secondary}`),
    expect.stringContaining(`the backup to ${primary} failed`),
  ]);
  expect(await doctor()).toContain(`the last backup to ${primary} failed`);
  await swarm('volume', 'restore', 'shop_db', '--as', 'second', '--to', 'h2');
  renameSync(path('away'), primary);
});

test('a scheduled drill restores from each destination', async () => {
  await swarm(...SCHEDULE, '--drill-interval', '7d');
  await waitUntil(
    'a drill has run',
    async () => (await swarm('backup', 'schedule')).includes('Last drill'),
    WAIT,
  );
  expect((await backups()).slice(0, 2).map(({ drill }) => drill)).toMatchObject([
    { outcome: 'passed' },
    { outcome: 'passed' },
  ]);
  damagePacks(secondary);
  expect((await fixture.swarm('h1', 'backup', 'drill')).stderr).toContain(
    `failed: volume shop_db: ${secondary}`,
  );
  expect(await doctor()).toMatch(/the drill of \S+ failed/);
});

test('a new passphrase warns, marks the older backups, and keeps the other settings', async () => {
  writeFileSync(path('passphrase'), 'another one for this test\n');
  const { stdout, stderr } = await fixture.swarm('h1', ...SCHEDULE);
  expect(stdout).toMatch(/Secondary:.*Drills:.*Stack: +shop/s);
  expect(stderr.match(/existing backups still need the passphrase/g)).toHaveLength(1);
  expect(new Set(await passphraseMarks())).toEqual(new Set([true]));
});

test('the marks remain after the next backup, and end when the old passphrase returns', async () => {
  const older = (await backups()).map(({ name }) => name);
  const marks = async () => new Set(await passphraseMarks(older));
  await swarm('backup', 'run');
  expect(await marks()).toEqual(new Set([true]));
  writeFileSync(path('passphrase'), 'only for this test, of course\n');
  await swarm(...SCHEDULE);
  await expect.poll(marks, { timeout: WAIT.timeoutMs }).toEqual(new Set([false]));
});
