import { randomBytes } from 'node:crypto';

import { expect, test } from 'vitest';

import { StoredCluster } from '../offline/stored-cluster.ts';
import { ArchiveFixture, backupOf } from './archive/testing/archive-fixture.ts';
import { digestOf, treeOf } from './archive/testing/fake-node.ts';
import { StorageDestination, type BackupHostPorts, type BackupSource } from './storage-destination.ts';

const confirm = (): Promise<void> => Promise.resolve();
const copyOf = (day: number) => ({ backup: backupOf(day), node: 'h1', name: 'data' });
const recordOf = (day: number) => ({ name: backupOf(day), volumes: [{ node: 'h1', name: 'data' }] });
const statusOf = (day: number) => ({ ...recordOf(day), nodeId: 'n1', rev: 1, endedAtMs: 1 });

/** Two backups that share a pack, in a destination whose listings can omit files. */
async function twoBackups() {
  const fixture = new ArchiveFixture();
  const { storage, archive } = fixture;
  const tree = treeOf({ table: randomBytes(4096) });
  fixture.node.volumes.set('data', tree);
  for (const day of [1, 2]) {
    const stamp = { logIndex: day, createdAtMs: day };
    await fixture.saveState(day, stamp);
    await archive.saveVolumes(backupOf(day), { volumes: 'all' }, stamp);
  }
  const list = storage.list.bind(storage);
  const hide = (isHidden: (name: string) => boolean): void => {
    storage.list = async (prefix) => (await list(prefix)).filter((name) => !isHidden(name));
  };
  const destination = new StorageDestination(
    { clusterId: 'c1', nodes: () => ({}) } as unknown as BackupSource,
    { openStorage: () => storage } as unknown as BackupHostPorts,
    {
      place: { type: 'folder', path: '/b' },
      passphrase: 'correct horse battery',
      signal: new AbortController().signal,
      onProgress: () => undefined,
    },
  );
  return { fixture, storage, destination, hide, digest: digestOf(tree) };
}

test('a prune keeps the copies that the plan did not know', async () => {
  const { fixture, destination, hide, digest } = await twoBackups();
  hide((name) => name.startsWith(backupOf(2)));
  await destination.list();
  hide(() => false);
  expect(await destination.prune({ volumes: [copyOf(1)], images: [], confirm })).toEqual([]);
  expect((await destination.list()).volumes).toMatchObject([copyOf(2)]);
  expect(await fixture.restore(2)).toEqual(digest);
});

test('a prune keeps the shared packs of a head that its own listing lacks', async () => {
  const { fixture, destination, hide, digest } = await twoBackups();
  await destination.list();
  hide((name) => name.endsWith('.head'));
  await destination.prune({ volumes: [copyOf(1)], images: [], confirm });
  expect(await fixture.restore(2)).toEqual(digest);
});

test('a prune keeps and reports the packs of a backup that no listing and no record has', async () => {
  const { fixture, destination, hide, digest } = await twoBackups();
  hide((name) => name.startsWith(backupOf(2)));
  await destination.list();
  expect(await destination.prune({ volumes: [copyOf(1)], images: [], confirm })).toHaveLength(1);
  expect(await fixture.restore(2)).toEqual(digest);
});

test('a prune deletes the leftovers of an interrupted backup', async () => {
  const { storage, destination } = await twoBackups();
  storage.files.delete(storage.named('.head')[1]!);
  expect(await destination.prune({ volumes: [copyOf(1)], images: [], confirm })).toEqual([]);
  expect([...storage.files.keys()]).toEqual([backupOf(1), backupOf(2)]);
});

test.each(['.backup', '.head', '.pack'])('a listing that lacks an existing %s file fails', async (suffix) => {
  const { storage, destination, hide } = await twoBackups();
  const file = storage.named(suffix).at(-1)!;
  hide((name) => name === file);
  await expect(destination.list([recordOf(2)])).rejects.toThrow(`it lacks ${file}`);
  await destination.writeStatus(statusOf(2));
  await expect(destination.list()).rejects.toThrow(`it lacks ${file}`);
  storage.files.delete(file);
  await expect(destination.list([recordOf(2)])).resolves.toBeDefined();
});

test('a restore without a cluster does not take an older backup for the newest', async () => {
  const { fixture, storage, destination } = await twoBackups();
  await destination.writeStatus(statusOf(2));
  const listing = [...storage.files.keys()].filter(
    (name) => name === backupOf(1) || name.endsWith('.status'),
  );
  const cluster = new StoredCluster({ storage, clusterId: 'c1', key: fixture.archive.files.key }, listing);
  await expect(cluster.readState()).rejects.toThrow(`it lacks ${backupOf(2)}`);
});
