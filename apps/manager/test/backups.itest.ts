import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { FakeNode, TinyS3, nodeVolumes, treeOf } from '@skep/controlplane/testing';
import { until } from '@skep/kernel/testing';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test } from 'vitest';

import type { Client, RequestOf } from '@skep/contract';
import { openBackup } from '@skep/controlplane';

import { Database } from '../src/history/database.ts';
import { FakeCluster } from './fake-cluster.ts';
import { TestApiServer } from './test-api-server.ts';

const PASSPHRASE = 'a long passphrase for backups';
const HOUR = 3_600_000;

let cluster: FakeCluster;
let server: TestApiServer;
let admin: Client;
let dir: string;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'skep-backups-'));
  cluster = new FakeCluster(2);
  server = await TestApiServer.start(cluster.first);
  admin = server.client(await server.bearer('admin'));
});

afterEach(async () => {
  await server.stop();
  rmSync(dir, { recursive: true, force: true });
});

const schedule = (path = dir, last = 3) => ({
  destination: { type: 'folder' as const, path, allowLocal: true },
  frequency: { type: 'interval' as const, intervalMs: HOUR },
  retention: { last },
  // The fake nodes have no agents.
  volumes: 'none' as const,
  passphrase: PASSPHRASE,
});

const completedBackups = async () =>
  (await admin.call('listBackups', {})).items.filter(({ rev }) => rev !== undefined);
const events = () =>
  cluster.first
    .historyAfter(0)
    .map(({ record }) => record)
    .filter((record) => record.type === 'event')
    .map(({ action }) => action);

test('a new schedule creates a readable backup immediately and never exposes the passphrase', async () => {
  const { item } = await admin.call('putBackupSchedule', { body: schedule() });
  expect(item).toMatchObject({
    destination: { path: dir },
    retention: { last: 3 },
    nextAtMs: item.setAtMs + HOUR,
  });
  await until('the first backup is there', async () => (await completedBackups()).length === 1);
  const [backup] = await completedBackups();
  expect(readdirSync(dir)).toEqual([backup?.name, `${backup!.name}.status`]);
  expect(backup?.contents).toMatchObject({ cluster: 1, node: 2 });
  const { header } = await openBackup(readFileSync(join(dir, backup!.name)), PASSPHRASE);
  expect(header).toMatchObject({ clusterId: cluster.clusterId, logIndex: backup?.rev });
  const viewer = server.client(await server.bearer('viewer'));
  const seen = [await viewer.call('getBackupSchedule', {}), await viewer.call('listBackups', {})];
  expect(JSON.stringify([item, seen, cluster.first.historyAfter(0)])).not.toContain(PASSPHRASE);
  await expect(viewer.call('makeBackup', {})).rejects.toMatchObject({ code: 'permission_denied' });
  const { text } = await server.request('GET', '/metrics', { headers: await server.bearer('viewer') });
  expect(text).toMatch(/^skep_backup_last_success_timestamp_seconds \d{10}/m);
  expect(text).toMatch(/^skep_backup_failures 0$/m);
  await admin.call('removeBackupSchedule', {});
  expect((await admin.call('getBackupSchedule', {})).schedule).toBeNull();
  expect(readdirSync(dir)).toHaveLength(2);
});

test('rejects a missing directory or passphrase and stores no schedule', async () => {
  await expect(admin.call('putBackupSchedule', { body: schedule(join(dir, 'missing')) })).rejects.toThrow(
    /directory .* does not exist/,
  );
  const { passphrase: _none, ...without } = schedule();
  await expect(admin.call('putBackupSchedule', { body: without })).rejects.toThrow(/passphrase/);
  expect((await admin.call('getBackupSchedule', {})).schedule).toBeNull();
  await expect(admin.call('makeBackup', {})).rejects.toThrow(/no backups are scheduled/);
  expect(readdirSync(dir)).toEqual([]);
});

test('a check opens a backup and detects corruption', async () => {
  await admin.call('putBackupSchedule', { body: schedule() });
  await until('the first backup is there', async () => (await completedBackups()).length === 1);
  const name = (await completedBackups())[0]?.name ?? '';
  const { item } = await admin.call('checkBackup', { body: {} });
  expect(item).toMatchObject({ name, contents: { cluster: 1 } });
  await expect(admin.call('checkBackup', { body: { passphrase: 'another' } })).rejects.toThrow(
    /incorrect passphrase/,
  );
  expect((await completedBackups())[0]).not.toHaveProperty('error');
  const path = join(dir, name);
  writeFileSync(path, readFileSync(path).subarray(0, 500));
  await expect(admin.call('checkBackup', { body: { name } })).rejects.toThrow(/damaged/);
  expect((await completedBackups())[0]?.error).toMatch(/damaged/);
  expect(events()).toContain('backup.damaged');
  await expect(admin.call('checkBackup', { body: { name: 'x' } })).rejects.toMatchObject({
    code: 'not_found',
  });
});

test('backs up without history while the database is unavailable, and reports it', async () => {
  const reason = 'the history database is still starting';
  const url = 'postgresql://never-asked';
  const database = new Database({
    mode: 'external',
    url,
    dataDir: '',
    runDir: '',
    logger: pino({ enabled: false }),
  });
  await server.stop();
  server = await TestApiServer.start(cluster.first, { database });
  admin = server.client(await server.bearer('admin'));
  const { history } = await admin.call('backupCluster', { body: { passphrase: PASSPHRASE } });
  expect(history).toEqual({ records: 0, error: reason });
  await admin.call('putBackupSchedule', { body: schedule() });
  await until('the first backup is there', async () => (await completedBackups()).length === 1);
  expect(await completedBackups()).toMatchObject([{ history: { records: 0, error: reason } }]);
  expect(events()).toEqual(['backup.incomplete']);
  await admin.call('checkBackup', { body: {} });
});

/** Serves the volumes that the map has at the time, keyed by `node/name`. Each holds one file. */
function stubVolumes(volumes: ReadonlyMap<string, Buffer>): void {
  cluster.first.volumes = nodeVolumes({
    view: (read) => cluster.first.view(read),
    openOnNode: (id, open) => {
      const node = new FakeNode();
      // The volumes of different nodes hold unrelated data.
      node.tamper = (records) =>
        records.map((each) =>
          each.type === 'summary' ? { ...each, summary: { ...each.summary, dataId: id } } : each,
        );
      for (const [key, file] of volumes) {
        const [nodeName, name = ''] = key.split('/');
        if (cluster.managers.find(({ nodeId }) => nodeId === id)?.name === nodeName) {
          node.volumes.set(name, treeOf({ file }));
          node.details.set(name, { dataId: id });
        }
      }
      return node.streams.open(open);
    },
  });
}

/** Starts a job and polls it until it has finished. */
async function runJob(body: RequestOf<'startBackupJob'>['body']) {
  let { item } = await admin.call('startBackupJob', { body });
  await until('the job has finished', async () => {
    ({ item } = await admin.call('getBackupJob', { params: { job: item.id } }));
    return item.state === 'completed' || item.state === 'failed';
  });
  return item;
}

test('retains the last copy of a lost volume until a user deletes it', async () => {
  const volumes = new Map([
    ['manager-1/data', Buffer.from('one')],
    ['manager-2/data', Buffer.from('two')],
  ]);
  stubVolumes(volumes);
  const body = { ...schedule(dir, 1), volumes: ['data'] };
  const foreign = ['photos.zip', 'skep-another-20200101T000000Z.backup'];
  foreign.forEach((name) => {
    writeFileSync(join(dir, name), '');
  });
  await admin.call('putBackupSchedule', { body });
  await until('the first backup is there', async () => (await completedBackups()).length === 1);
  const first = (await completedBackups())[0]?.name ?? '';
  volumes.delete('manager-2/data');
  await admin.call('putBackupSchedule', { body });
  await until('retention has run', async () => (await completedBackups())[1]?.isKeptForVolumes === true);
  const second = (await completedBackups())[0]?.name ?? '';
  expect(await completedBackups()).toMatchObject([
    { name: second },
    { name: first, isKeptForVolumes: true, volumes: [{ node: 'manager-2', name: 'data' }] },
  ]);
  expect(await cluster.first.backups.listCopies()).toMatchObject([
    { backup: first, node: 'manager-2' },
    { backup: second, node: 'manager-1' },
  ]);
  expect(await runJob({ type: 'check', name: first })).toMatchObject({ state: 'completed' });

  const params = { backup: first };
  await expect(admin.call('removeBackup', { params, query: {} })).rejects.toThrow(
    /newest copy of volume manager-2\/data; use --force/,
  );
  await admin.call('removeBackup', { params, query: { force: true } });
  // The backups of a volume share its packs, so their names have no backup.
  const others = readdirSync(dir).filter((name) => !name.startsWith(second) && !name.endsWith('.pack'));
  expect(others).toEqual(foreign);
  expect(await completedBackups()).toMatchObject([{ name: second }]);
  expect(cluster.first.historyAfter(0).at(-1)?.record).toMatchObject({ action: 'backup.remove' });
});

test('a check marks only the corrupt volume and lists that copy as damaged', async () => {
  stubVolumes(new Map(['a', 'b'].map((name) => [`manager-1/${name}`, Buffer.from(name)])));
  await admin.call('putBackupSchedule', { body: { ...schedule(), volumes: 'all' } });
  await until('the first backup is there', async () => (await completedBackups()).length === 1);
  const volumeFile = join(dir, readdirSync(dir).find((name) => name.includes('~manager-1~volume~a.')) ?? '');
  const intact = readFileSync(volumeFile);
  writeFileSync(volumeFile, intact.subarray(0, -1));
  expect(await runJob({ type: 'check' })).toMatchObject({ state: 'failed', error: { code: 'data_loss' } });
  expect((await completedBackups())[0]?.volumes?.map(({ error }) => error !== undefined)).toEqual([
    true,
    false,
  ]);
  writeFileSync(volumeFile, intact);
  expect(await cluster.first.backups.listCopies()).toMatchObject([
    { name: 'a', isDamaged: true },
    { name: 'b' },
  ]);
  expect((await runJob({ type: 'check' })).backup).not.toHaveProperty('error');
  expect((await cluster.first.backups.listCopies()).map(({ isDamaged }) => isDamaged)).toEqual([
    undefined,
    undefined,
  ]);
  expect(await runJob({ type: 'backup' })).toMatchObject({ state: 'completed', bytes: 2 });
});

test('rejects requests for a missing job, backup or image', async () => {
  await admin.call('putBackupSchedule', { body: schedule() });
  await admin.call('makeBackup', {});
  const notFound = { code: 'not_found' };
  await expect(admin.call('getBackupJob', { params: { job: 'none' } })).rejects.toMatchObject(notFound);
  await expect(admin.call('removeBackup', { params: { backup: 'none' }, query: {} })).rejects.toMatchObject(
    notFound,
  );
  await expect(runJob({ type: 'restore-images' })).rejects.toThrow(/no backup with images/);
});

test('lists images that exist only on nodes in the backup', async () => {
  const digest = (char: string): string => `sha256:${char.repeat(64)}`;
  const image = (name: string, char: string, digests: string[]) => ({
    id: digest(char),
    manifest: digest(char),
    platform: 'linux/amd64',
    sizeBytes: 1,
    names: [`docker.io/library/${name}:latest`],
    digests,
  });
  const images = [image('built', 'a', []), image('pulled', 'b', [`docker.io/library/pulled@${digest('c')}`])];
  cluster.first.imageIndex.record(cluster.first.nodeId, {
    t: 'images',
    images: [...images, image('unused', 'd', [])],
  });
  for (const name of ['built', 'pulled']) {
    await admin.call('createService', {
      body: { name, mode: { type: 'replicated', replicas: 1 }, task: { container: { image: name } } },
    });
  }
  const { item } = await admin.call('putBackupSchedule', { body: schedule() });
  expect(item.images).toBe(true);
  await expect(admin.call('makeBackup', {})).rejects.toThrow(/is incomplete: .*image built/);
  const [backup] = await completedBackups();
  // The fake nodes cannot send images.
  expect(backup?.images).toEqual([
    {
      name: expect.stringMatching(/^built/) as string,
      error: expect.stringContaining('manager-1') as string,
    },
  ]);
});

test('a bucket with versioning is accepted with a warning, and a backup survives transient errors', async () => {
  const s3 = new TinyS3();
  try {
    const body = { ...schedule(), destination: await s3.start() };
    expect(await admin.call('putBackupSchedule', { body })).not.toHaveProperty('warnings');
    s3.isVersioned = true;
    const { warnings } = await admin.call('putBackupSchedule', { body });
    expect(warnings).toEqual([expect.stringContaining('lifecycle rule')]);
    s3.faults.push({ status: 503 });
    const { item } = await admin.call('makeBackup', {});
    expect(s3.objects.has(`skep/${item.name}`)).toBe(true);
    expect(events()).not.toContain('backup.failed');
  } finally {
    s3.stop();
  }
});

test('a secondary bucket gets each backup, hides its key, and survives a request without it', async () => {
  const s3 = new TinyS3();
  try {
    const destination = await s3.start();
    await admin.call('putBackupSchedule', { body: { ...schedule(), drillIntervalMs: HOUR } });
    await expect(
      admin.call('putSecondaryBackupDestination', { body: { destination: schedule(`${dir}/`).destination } }),
    ).rejects.toThrow(/must have another path/);
    await admin.call('putSecondaryBackupDestination', { body: { destination } });
    const { item } = await admin.call('putBackupSchedule', { body: schedule() });
    expect(item).toMatchObject({ drillIntervalMs: HOUR, secondaryDestination: { type: 's3' } });
    expect(item.secondaryDestination).not.toHaveProperty('secretAccessKey');
    const { name } = (await admin.call('makeBackup', {})).item;
    expect(s3.objects.has(`skep/${name}`)).toBe(true);
    await admin.call('removeSecondaryBackupDestination', {});
    await expect(admin.call('removeStackBackupSchedule', { params: { stack: 'none' } })).rejects.toThrow(
      'stack none has no separate backup schedule',
    );
    await expect(runJob({ type: 'backup', stack: 'none' })).rejects.toThrow('stack none not found');
  } finally {
    s3.stop();
  }
});
