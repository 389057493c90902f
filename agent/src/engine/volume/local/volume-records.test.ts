import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { ArchivePool } from '@skep/oci';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { EventBus } from '../../state/event-bus.ts';
import { StateDb } from '../../state/state-db.ts';
import { LocalVolumes } from './local-volumes.ts';
import { stagingPaths } from './volume-layout.ts';
import type { CommitRequest } from './volume-records.ts';

const request = { transferId: 't1', volume: 'db', replace: false, labels: { a: 'b' }, dataId: 'd1' };

let root: string;
let db: StateDb;
let volumes: LocalVolumes;

async function open(): Promise<void> {
  const events = new EventBus(pino({ level: 'silent' }));
  volumes = await LocalVolumes.open({
    root,
    db,
    events,
    pool: new ArchivePool(),
    usersOf: () => [],
    plugins: { directories: [], log: pino({ level: 'silent' }) },
  });
}

function stage(content: string, transferId = 't1'): void {
  const { data, complete } = stagingPaths(root, { transferId, volume: 'db' });
  mkdirSync(data, { recursive: true });
  writeFileSync(join(data, 'file'), content);
  writeFileSync(complete, '');
}

async function createWithData(): Promise<void> {
  writeFileSync(join((await volumes.create({ name: 'db' })).mountpoint, 'file'), 'old');
}

const commit = (change: Partial<CommitRequest> = {}): Promise<void> =>
  volumes.commit({ ...request, ...change }, () => Promise.resolve());
const content = (): string => readFileSync(join(volumes.mountpoint('db'), 'file'), 'utf8');

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'skep-volumes-'));
  db = StateDb.open(join(root, '.state.db'));
  await open();
});

afterEach(() => {
  db.close();
  rmSync(root, { recursive: true });
});

test('a repeated commit keeps what was written since, even while a container runs', async () => {
  stage('new');
  await commit();
  expect(await volumes.inspect('db')).toMatchObject({ labels: { a: 'b' }, dataId: 'd1' });
  writeFileSync(join(await volumes.acquire('db', 'c1'), 'file'), 'newer');
  await commit({ replace: true });
  expect(content()).toBe('newer');
});

test('a volume with data is replaced only on request or by its own transfer, and keeps its copy id', async () => {
  await createWithData();
  const { copyId } = volumes.records()[0] ?? {};
  stage('new');
  await expect(commit()).rejects.toMatchObject({ code: 'already_exists' });
  expect(content()).toBe('old');
  await commit({ replace: true });
  stage('again');
  await commit();
  expect(content()).toBe('again');
  stage('restored', 't2');
  await commit({ transferId: 't2', replace: true, dataId: undefined });
  expect(volumes.records()[0]?.copyId).toBe(copyId);
  expect(['d1', copyId]).not.toContain((await volumes.inspect('db')).dataId);
});

test('an incomplete copy, a volume in use and a volume with options are not committed', async () => {
  await volumes.create({ name: 'db' });
  stage('half');
  rmSync(stagingPaths(root, request).complete);
  await expect(commit()).rejects.toThrow('no complete copy');
  stage('new');
  await volumes.acquire('db', 'c1');
  await expect(commit()).rejects.toThrow('still in use');
  await volumes.release('db', 'c1');
  await volumes.remove('db');
  await volumes.create({ name: 'db', options: { type: 'tmpfs', device: 'tmpfs' } });
  await expect(commit({ replace: true })).rejects.toThrow('has driver options');
});

test.each([0, 1, 2])('a commit that crashed after %i renames is finished at startup', async (renames) => {
  await createWithData();
  stage('new');
  // The process stops as soon as the first record of the commit is on disk.
  const put = db.put.bind(db);
  await new Promise<void>((crash) => {
    vi.spyOn(db, 'put').mockImplementationOnce(async (...write) => {
      await put(...write);
      crash();
      return new Promise(() => undefined);
    });
    void commit({ replace: true });
  });
  const { data, directory } = stagingPaths(root, request);
  const steps = [
    [volumes.mountpoint('db'), join(directory, 'replaced')],
    [data, volumes.mountpoint('db')],
  ] as const;
  for (const [from, to] of steps.slice(0, renames)) {
    renameSync(from, to);
  }
  await open();
  expect(content()).toBe('new');
  expect(existsSync(data)).toBe(false);
  await commit({ replace: true });
  expect(content()).toBe('new');
});
