import { randomBytes, randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';

import { describe, expect, test } from 'vitest';

import { testSize } from '@skep/kernel/testing';
import { CHUNK_BYTES, type TreeRecord } from '@skep/wire';

import { tarCopies } from '../migrations/tar-names.ts';
import { listImages, listVolumes } from './archive-catalog.ts';
import { listStoredBackups } from './stored-backups.ts';
import { ArchiveFixture, STAMP, backupOf } from './testing/archive-fixture.ts';
import { digestOf, entryOf, treeOf, type FakeTree } from './testing/fake-node.ts';

const DIRECTORY = { mode: 0o040755 };
const TARGET = { nodeId: 'n1', transferId: 't1', volume: 'restored' };
const LARGE = { timeout: testSize({ gate: 30_000, soak: 600_000 }) };

function withVolume(tree: FakeTree): ArchiveFixture {
  const fixture = new ArchiveFixture();
  fixture.node.volumes.set('data', tree);
  return fixture;
}

function withStoredFiles(name: string): ArchiveFixture {
  const fixture = new ArchiveFixture();
  const text = readFileSync(new URL(`testing/${name}`, import.meta.url), 'utf8');
  for (const [file, base64] of Object.entries(JSON.parse(text) as Record<string, string>)) {
    fixture.storage.files.set(file, Buffer.from(base64, 'base64'));
  }
  return fixture;
}

async function uploadedBy(fixture: ArchiveFixture, day: number): Promise<number> {
  const [saved] = (await fixture.save(day)).volumes;
  expect(saved?.error).toBeUndefined();
  return saved?.uploadedBytes ?? Number.NaN;
}

const everyKindOfEntry = (): FakeTree =>
  treeOf({
    'a-link': { mode: 0, hardLinkTo: 'dir/caf\xe9' },
    dir: { ...DIRECTORY, xattrs: [['user.a', Uint8Array.of(0, 255)]] },
    'dir/caf\xe9': Buffer.from('secret content'),
    empty: Buffer.alloc(0),
    fifo: { mode: 0o010600 },
    gaps: Buffer.concat([Buffer.alloc(CHUNK_BYTES), Buffer.alloc(2 * CHUNK_BYTES, 'x'), Buffer.alloc(9)]),
    sparse: { size: 100_000, isSparse: true },
    symlink: { mode: 0o120777, linkTarget: '../x' },
  });

describe('saving and restoring', () => {
  test('restores every kind of entry and the labels', async () => {
    const fixture = withVolume(everyKindOfEntry());
    const { archive, storage } = fixture;
    const result = await fixture.save(1);
    const sizeBytes = 14 + 3 * CHUNK_BYTES + 9 + 100_000;
    const stored = Buffer.concat([...storage.files.values()]);
    const origin = { node: 'h1', name: 'data', sizeBytes };
    expect(result).toEqual({
      volumes: [{ ...origin, dataId: 'd1', uploadedBytes: stored.length, frozenMs: 12 }],
    });
    expect(['secret', 'symlink', 'shop'].filter((text) => stored.includes(text))).toEqual([]);

    const copy = { ...origin, backup: backupOf(1), dataId: 'd1', format: 'chunks' } as const;
    expect(await listVolumes(fixture.open({ passphrase: '' }).files)).toEqual([copy]);
    await archive.check(backupOf(1), result);
    expect(await archive.stage(copy, TARGET)).toEqual({ labels: { owner: 'shop' } });
    expect(digestOf(fixture.node.staged.get('restored'))).toEqual(digestOf(everyKindOfEntry()));
  });

  test(
    'large files: a change of 1 % uploads under 5 %, and a restore reads each pack once',
    LARGE,
    async () => {
      const data = randomBytes(testSize({ gate: 18, soak: 300 }) * 1024 * 1024);
      const fixture = withVolume(treeOf({ table: data }));
      const first = await uploadedBy(fixture, 1);
      for (let changed = 0; changed < data.length / 100; changed += 8192) {
        randomBytes(8192).copy(data, randomInt(data.length / 8192) * 8192);
      }
      expect(await uploadedBy(fixture, 2)).toBeLessThan(first * 0.05);
      fixture.storage.reads.length = 0;
      expect(await fixture.restore(2)).toEqual(digestOf(treeOf({ table: data })));
      expect(fixture.storage.reads).toEqual([...new Set(fixture.storage.reads)]);
      expect(fixture.storage.reads.length).toBeGreaterThanOrEqual(5);
    },
  );

  test('small files: a change of 1 % uploads under 5 %', LARGE, async () => {
    const count = testSize({ gate: 5_500, soak: 100_000 });
    const tree = treeOf({});
    const write = (number: number): void => {
      const path = `file-${String(number)}`;
      const mtimeNs = 1_700_000_000_000_000_000n + BigInt(number * 50_000 + randomInt(50_000));
      tree.set(path, { entry: entryOf(path, { size: 512, mtimeNs }), data: randomBytes(512) });
    };
    for (let number = 0; number < count; number += 1) {
      write(number);
    }
    const fixture = withVolume(tree);
    await fixture.save(1);
    for (let number = 0; number < count; number += 100) {
      write(number);
    }
    expect(await uploadedBy(fixture, 2)).toBeLessThan(count * 512 * 0.05);
    expect(await fixture.restore(2)).toEqual(digestOf(tree));
  });

  test('later passes change, remove, truncate and replace files', async () => {
    const old = randomBytes(3 * CHUNK_BYTES);
    const fresh = randomBytes(CHUNK_BYTES);
    const files = { changed: old, cut: old, regrown: old, replaced: old, 'gone.txt': old, gone0: old };
    const fixture = withVolume(
      treeOf({ ...files, gone: DIRECTORY, 'gone/a': old, d: DIRECTORY, 'd/a': old }),
    );
    const entry = (path: string, size: number, isFresh = false): TreeRecord => ({
      type: 'entry',
      entry: entryOf(path, { size }),
      isFresh,
    });
    fixture.node.tamper = (records) =>
      records.toSpliced(
        -2,
        0,
        entry('changed', old.length),
        { type: 'data', offset: CHUNK_BYTES, bytes: fresh },
        { type: 'hole', offset: 0, length: CHUNK_BYTES },
        { type: 'remove', path: 'gone' },
        entry('cut', CHUNK_BYTES + 5),
        entry('regrown', 7),
        { type: 'volume', name: 'data' },
        entry('regrown', old.length),
        entry('replaced', 9, true),
        entry('d', 0),
      );
    await uploadedBy(fixture, 1);
    const expected = treeOf({
      ...files,
      changed: Buffer.concat([Buffer.alloc(CHUNK_BYTES), fresh, old.subarray(2 * CHUNK_BYTES)]),
      cut: old.subarray(0, CHUNK_BYTES + 5),
      regrown: Buffer.concat([old.subarray(0, 7)], old.length),
      replaced: Buffer.alloc(9),
      d: Buffer.alloc(0),
    });
    expect(await fixture.restore(1)).toEqual(digestOf(expected));
  });

  test('a volume does not depend on the packs of another volume in its snapshot', async () => {
    const tree = treeOf({ file: randomBytes(100_000) });
    const fixture = withVolume(tree);
    await fixture.save(1);
    fixture.node.volumes.set('other', tree);
    fixture.node.addContainer('c1', ['data', 'other']);
    await fixture.save(2);
    await fixture.prune([1], { volumes: [{ backup: backupOf(2), node: 'h1', name: 'data' }] });
    expect(await fixture.restore(2, 'other')).toEqual(digestOf(tree));
  });

  test('a volume that moved to another node reuses its packs', async () => {
    const tree = treeOf({ file: randomBytes(200_000) });
    const fixture = withVolume(tree);
    await fixture.save(1);
    fixture.node.volumes.clear();
    fixture.addNode('n2', 'h2').volumes.set('data', tree);
    expect(await uploadedBy(fixture, 2)).toBeLessThan(2_000);
    expect(await fixture.restore(2, 'data', 'h2')).toEqual(digestOf(tree));
  });

  test('file names are short, differ in more than case, and look like no state file or tar copy', async () => {
    const fixture = new ArchiveFixture();
    const names = ['Data', 'data', `${'v'.repeat(254)}1`, `${'v'.repeat(254)}2`];
    for (const name of names) {
      fixture.node.volumes.set(name, treeOf({ file: Buffer.from(name) }));
    }
    await fixture.save(1);
    const files = [...fixture.storage.files.keys()];
    expect(new Set(files.map((file) => file.toLowerCase())).size).toBe(12);
    expect(files.filter((file) => file.length > 150 || file.endsWith('.backup'))).toEqual([]);
    expect(tarCopies(files)).toEqual([]);
    expect((await listVolumes(fixture.archive.files)).map(({ name }) => name)).toEqual(names);
  });
});

describe('failures', () => {
  test.each(['damaged', 'missing', 'swapped'])(
    'a %s pack fails the check and is uploaded again',
    async (fault) => {
      const tree = treeOf({ file: randomBytes(100_000) });
      const fixture = withVolume(tree);
      const { storage, archive } = fixture;
      const first = await fixture.save(1);
      const [pack = '', manifest = ''] = storage.named('.pack');
      if (fault === 'damaged') {
        storage.damage(pack);
      } else if (fault === 'swapped') {
        storage.files.set(pack, await storage.read(manifest));
      } else {
        storage.files.delete(pack);
      }
      expect((await listVolumes(archive.files)).map(({ isDamaged = false }) => isDamaged)).toEqual([
        fault === 'missing',
      ]);
      await expect(archive.check(backupOf(1), first)).rejects.toMatchObject({
        code: 'data_loss',
        message: expect.stringContaining('volume data on h1') as string,
      });
      await expect(fixture.restore(1)).rejects.toMatchObject({ code: 'data_loss' });
      expect(await uploadedBy(fixture, 2)).toBeGreaterThan(100_000);
      expect(await fixture.restore(2)).toEqual(digestOf(tree));
    },
  );

  test('after a passphrase change, the next backup needs only the new passphrase', async () => {
    const tree = treeOf({ file: randomBytes(100_000) });
    const fixture = withVolume(tree);
    const first = await fixture.save(1);
    fixture.archive = fixture.open({ passphrase: 'a different passphrase' });
    await fixture.save(2);
    expect(await fixture.restore(2)).toEqual(digestOf(tree));
    await expect(fixture.archive.check(backupOf(1), first)).rejects.toMatchObject({
      code: 'invalid_argument',
    });
  });

  const inserted = (record: TreeRecord) => (records: TreeRecord[]) => records.toSpliced(-2, 0, record);
  test.each<[string, (records: TreeRecord[]) => TreeRecord[]]>([
    ['ended before it was complete', (records) => records.slice(0, -1)],
    ['the volume is incomplete', (records) => records.toSpliced(-2, 1)],
    ['does not have', inserted({ type: 'chunk', offset: 0, length: 5, sha256: randomBytes(32) })],
    ['outside the bounds of its file', inserted({ type: 'data', offset: 0, bytes: randomBytes(6) })],
    ['no parent', inserted({ type: 'entry', entry: entryOf('a/b'), isFresh: true })],
    ['no target', inserted({ type: 'entry', entry: entryOf('a', { hardLinkTo: 'b' }), isFresh: true })],
  ])('a bad stream leaves no files: %s', async (message, tamper) => {
    const fixture = withVolume(treeOf({ file: Buffer.from('hello') }));
    fixture.node.tamper = tamper;
    expect(await fixture.save(1)).toEqual({
      volumes: [{ node: 'h1', name: 'data', error: expect.stringContaining(message) as string }],
    });
    expect(fixture.storage.files.size).toBe(0);
  });

  test.each(['.pack', '.head'])('a %s file that does not read back fails the volume', async (suffix) => {
    const fixture = withVolume(treeOf({ file: Buffer.from('hello') }));
    fixture.storage.onWrite = (name, file) => (name.endsWith(suffix) ? file.subarray(1) : file);
    expect((await fixture.save(1)).volumes[0]?.error).toContain('read back');
    expect(fixture.storage.named('.head')).toEqual([]);
  });

  test('a reused pack that is deleted during the snapshot fails the volume', async () => {
    const fixture = withVolume(treeOf({ file: Buffer.from('hello') }));
    await fixture.save(1);
    fixture.node.tamper = (records) => {
      fixture.storage.files.clear();
      return records;
    };
    expect((await fixture.save(2)).volumes[0]?.error).toContain('was deleted during the backup');
  });

  test('an abort ends a snapshot whose node hangs', async () => {
    const fixture = withVolume(treeOf({}));
    const abort = new AbortController();
    fixture.node.isHanging = true;
    const saving = fixture.open({ signal: abort.signal }).saveVolumes(backupOf(1), { volumes: 'all' }, STAMP);
    await expect.poll(() => fixture.node.requests.at(-1)?.kind, { interval: 5 }).toBe('snapshotVolumes');
    abort.abort(new Error('leadership lost'));
    await expect(saving).rejects.toThrow('leadership lost');
  });
});

describe('prune', () => {
  test('keeps shared packs, and frees a pack once it is mostly unused', async () => {
    const fixture = withVolume(treeOf({ big: randomBytes(400_000), small: Buffer.from('stays') }));
    const { storage, archive } = fixture;
    const storedBytes = (): number => Buffer.concat([...storage.files.values()]).length;
    await fixture.save(1);
    const tree = treeOf({ small: Buffer.from('stays') });
    fixture.node.volumes.set('data', tree);
    await fixture.save(2);
    await fixture.prune([1]);
    expect(await listVolumes(archive.files)).toMatchObject([{ backup: backupOf(2) }]);
    expect(await fixture.restore(2)).toEqual(digestOf(tree));
    expect(storedBytes()).toBeGreaterThan(400_000);

    await fixture.save(3);
    await fixture.prune([2]);
    expect(await fixture.restore(3)).toEqual(digestOf(tree));
    expect(storedBytes()).toBeLessThan(2_000);
  });

  test('deletes nothing without confirmation, and never newer or foreign files', async () => {
    const fixture = withStoredFiles('format-2.json');
    const { storage, archive } = fixture;
    const foreign = [backupOf(1), `skep-c2-volume~data~${'0'.repeat(24)}.pack`];
    foreign.forEach((name) => storage.files.set(name, Buffer.from('x')));
    const notLeader = (): Promise<void> => Promise.reject(new Error('not the leader'));
    await expect(fixture.prune([1, 2], { confirm: notLeader })).rejects.toThrow('not the leader');
    expect(storage.files.size).toBe(4);

    fixture.node.volumes.set('data', treeOf({ file: Buffer.from('hello') }));
    await fixture.prune([1, 2], { confirm: async () => void (await fixture.save(2)) });
    expect(await listVolumes(archive.files)).toMatchObject([{ backup: backupOf(2) }]);
    expect([...storage.files.keys()].slice(0, -3)).toEqual(foreign);
  });

  test('an unreadable head protects the packs of its volume until it expires', async () => {
    const fixture = withVolume(treeOf({ file: Buffer.from('hello') }));
    const { storage, archive } = fixture;
    await fixture.save(1);
    storage.damage(storage.named('.head')[0] ?? '');
    await fixture.prune([]);
    expect(storage.files.size).toBe(3);
    expect(await listVolumes(archive.files)).toMatchObject([{ isDamaged: true }]);
    await fixture.saveState(1);
    await fixture.prune([1]);
    expect([...storage.files.keys()]).toEqual([backupOf(1)]);
  });

  test('images are deduplicated, restored and pruned', async () => {
    const fixture = new ArchiveFixture();
    const { archive, storage } = fixture;
    const name = 'registry.local:5000/shop/web:1';
    const repeated = randomBytes(CHUNK_BYTES);
    const tar = Buffer.concat([repeated, randomBytes(2 * CHUNK_BYTES), repeated, randomBytes(77)]);
    fixture.addNode('n2', 'h2').images.set(name, tar);
    const requested = [
      { name, nodeIds: ['n1', 'n2'] },
      { name: 'gone', nodeIds: ['n1'] },
    ];
    await archive.saveImages(backupOf(1), requested, STAMP);
    const images = await archive.saveImages(backupOf(2), requested, STAMP);
    expect(images).toMatchObject([{ name, sizeBytes: tar.length }, { error: 'h1: no such image' }]);
    expect(images[0]?.uploadedBytes).toBeLessThan(2_000);

    await fixture.prune([1]);
    await archive.check(backupOf(2), { images });
    expect(await listVolumes(archive.files)).toEqual([]);
    expect(await listImages(archive.files, await archive.files.list())).toEqual([
      { backup: backupOf(2), name },
    ]);
    expect(await archive.restoreImages(backupOf(2), 'n1')).toEqual([name]);
    expect(fixture.node.loaded.map((loaded) => loaded.equals(tar))).toEqual([true]);

    storage.damage(storage.named('.pack')[0] ?? '');
    await expect(archive.check(backupOf(2), { images })).rejects.toThrow(`image ${name}`);
  });
});

describe('compatibility', () => {
  const copy = { backup: backupOf(1), node: 'h1', name: 'data', format: 'tar' } as const;

  test('files written by 0.2.0 are listed, checked and restored', async () => {
    const fixture = withStoredFiles('format-2.json');
    const { archive, storage } = fixture;
    const record = { volumes: [{ node: 'h1', name: 'data', sizeBytes: 24 }] };
    expect(await listVolumes(archive.files)).toEqual([copy]);
    await archive.check(copy.backup, record);
    expect(await archive.stage(copy, TARGET)).toEqual({ labels: {} });
    expect(fixture.node.requests).toMatchObject([{ format: 'tar' }]);
    expect(fixture.node.loaded.map(String)).toEqual(['written by version 0.2.0']);

    storage.files.delete(storage.named('000001')[0] ?? '');
    expect(await listVolumes(archive.files)).toMatchObject([{ isDamaged: true }]);
    await expect(archive.check(copy.backup, record)).rejects.toMatchObject({ code: 'data_loss' });
  });

  test('files written by 0.3.0 are listed with their data ID, and restored', async () => {
    const [backup] = await listStoredBackups(withStoredFiles('format-3.json').storage, 'c1');
    expect(backup?.copies).toEqual([
      { ...copy, format: 'chunks', dataId: 'd1', sizeBytes: expect.any(Number) as number },
    ]);
    expect(await withStoredFiles('format-3.json').restore(1)).toEqual(digestOf(everyKindOfEntry()));
  });

  test('files of version 4 are listed with their clock and status, and restored', async () => {
    expect(await listStoredBackups(withStoredFiles('format-4.json').storage, 'c1')).toMatchObject([
      { hasStatus: true, isManual: true, copies: [{ dataId: 'd1', clock: { a: 3, b: 1 } }] },
    ]);
    expect(await withStoredFiles('format-4.json').restore(1)).toEqual(digestOf(everyKindOfEntry()));
  });
});
