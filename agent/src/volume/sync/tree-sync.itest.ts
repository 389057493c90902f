import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';

import koffi from 'koffi';
import { afterAll, expect, test } from 'vitest';

import { Prng } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';
import { TreeRecordReader, encodeTreeRecord, type TreeEntry, type TreeRecord } from '@skep/wire';

import { describeTree, mutateTree, overwrite, testDirectory } from './testing/trees.ts';
import { TreeSync } from './tree-sync.ts';

const MIB = 1024 * 1024;
const sync = new TreeSync();
const key = randomBytes(16);

afterAll(() => sync.close());

class Copy {
  readonly source;
  readonly target;

  constructor(targetRoot = testDirectory()) {
    const catalogs = testDirectory();
    this.source = { root: testDirectory(), catalogPath: join(catalogs, 'source'), key };
    this.target = { root: targetRoot, catalogPath: join(catalogs, 'target'), key };
  }

  /** Runs and verifies one pass. Returns the bytes of content that it sent. */
  async pass(): Promise<number> {
    let sent = 0;
    const applied = await sync.apply(
      {
        root: this.target.root,
        onProgress: ({ bytes }) => {
          sent = bytes;
        },
      },
      sync.diff(this.source),
    );
    expect(describeTree(this.target.root)).toEqual(describeTree(this.source.root));
    expect(await sync.scan(this.target)).toEqual(applied);
    return sent;
  }

  async resumeFromTarget(): Promise<void> {
    const { digest } = await sync.scan(this.target);
    fs.copyFileSync(this.target.catalogPath, this.source.catalogPath);
    expect(await sync.catalogDigest(this.source.catalogPath)).toBe(digest);
  }
}

function entry(path: string, mode: number, more: Partial<TreeEntry> = {}, isFresh = false): TreeRecord {
  const blank = { uid: 0, gid: 0, mtimeNs: 5n, size: 0, device: 0, linkTarget: '', hardLinkTo: '' };
  return { type: 'entry', isFresh, entry: { ...blank, isSparse: false, xattrs: [], path, mode, ...more } };
}

function applyRecords(root: string, records: TreeRecord[]): Promise<unknown> {
  const all: TreeRecord[] = [...records, { type: 'end', digest: '' }];
  return sync.apply({ root }, Readable.from(all.map((record) => encodeTreeRecord(record))));
}

const SEEDS = Array.from({ length: testSize({ gate: 3, soak: 100 }) }, (_, seed) => seed);

test.each(SEEDS)('a copy follows random changes and interrupted passes (seed %i)', async (seed) => {
  const random = new Prng(seed);
  const copy = new Copy();
  for (let round = 0; round < 12; round += 1) {
    for (let change = round === 0 ? 60 : random.nextInt(20); change > 0; change -= 1) {
      mutateTree(copy.source.root, random);
    }
    if (random.chance(0.25)) {
      const bytes = await buffer(sync.diff(copy.source));
      const cut = Readable.from([bytes.subarray(0, random.nextInt(bytes.length))]);
      await expect(sync.apply(copy.target, cut)).rejects.toThrow('ended before it was complete');
      await copy.resumeFromTarget();
    }
    await copy.pass();
  }
  expect(new TreeRecordReader().push(await buffer(sync.diff(copy.source)))).toMatchObject([{ type: 'end' }]);
});

test('new files do not keep the group that they inherit from their directory', async () => {
  const copy = new Copy();
  const at = (path: string): string => join(copy.source.root, path);
  fs.mkdirSync(at('b'));
  fs.chownSync(at('b'), 0, 7);
  fs.chmodSync(at('b'), 0o2775);
  await copy.pass();
  for (const [index, path] of ['a', 'b/1', 'b/2', 'b/3', 'c', 'd'].entries()) {
    fs.writeFileSync(at(path), path);
    fs.chownSync(at(path), 0, index < 3 ? 0 : 7);
    fs.chmodSync(at(path), 0o666);
  }
  await copy.pass();
});

test('finds writes through a dirty mapping, and writes that restore the mtime', async () => {
  const libc = koffi.load('libc.so.6');
  const mmap = libc.func(
    'void *mmap(void *address, size_t length, int protection, int flags, int fd, long offset)',
  );
  const memset = libc.func('void *memset(void *address, int value, size_t length)');
  const copy = new Copy();
  const mapped = join(copy.source.root, 'mapped');
  const backdated = join(copy.source.root, 'backdated');
  for (const path of [mapped, backdated, join(copy.source.root, 'unchanged')]) {
    fs.writeFileSync(path, randomBytes(MIB));
  }
  fs.linkSync(join(copy.source.root, 'unchanged'), join(copy.source.root, 'link'));
  fs.utimesSync(backdated, 1, 1);
  const fd = fs.openSync(mapped, 'r+');
  const address: unknown = mmap(null, MIB, 3, 1, fd, 0);
  fs.closeSync(fd);
  try {
    memset(address, 1, 100);
    // Until the files are old enough for their timestamps to be trusted.
    await setTimeout(2050);
    expect(await copy.pass()).toBe(3 * MIB);
    memset(address, 2, 100);
    overwrite(backdated, 70_000, randomBytes(8));
    fs.utimesSync(backdated, 1, 1);
    expect(await copy.pass()).toBe(2 * 65_536);
  } finally {
    libc.func('int munmap(void *address, size_t length)')(address, MIB);
  }
});

test('keeps holes without reading them, and allocates dense files in full', async () => {
  const copy = new Copy();
  const sparse = join(copy.source.root, 'sparse');
  fs.writeFileSync(sparse, 'start');
  overwrite(sparse, 2 ** 39, Buffer.from('middle'));
  fs.truncateSync(sparse, 2 ** 40);
  fs.writeFileSync(join(copy.source.root, 'dense'), Buffer.alloc(2 * MIB));
  const applied = await sync.apply(copy.target, sync.diff(copy.source));
  expect(await sync.scan(copy.target)).toEqual(applied);
  const stat = fs.statSync(join(copy.target.root, 'sparse'));
  expect(stat.size).toBe(2 ** 40);
  expect(stat.blocks * 512).toBeLessThan(32_768);
  expect(fs.statSync(join(copy.target.root, 'dense')).blocks * 512).toBeGreaterThanOrEqual(2 * MIB);

  overwrite(join(copy.target.root, 'sparse'), 2 ** 39, Buffer.from('M'));
  expect(await sync.scan(copy.target)).not.toEqual(applied);
});

test('resumes a stopped pass without sending the received data again', async () => {
  const copy = new Copy();
  fs.writeFileSync(join(copy.source.root, 'file'), Buffer.alloc(24 * MIB, 'data'));
  const empty = await sync.catalogDigest(copy.source.catalogPath);
  const changes = sync.diff(copy.source);
  const closed = new Promise((resolve) => changes.once('close', resolve));
  await expect(sync.apply(copy.target, changes.take(2))).rejects.toMatchObject({ code: 'unavailable' });
  await closed;
  expect(fs.readdirSync(join(copy.source.catalogPath, '..'))).toEqual([]);
  await copy.resumeFromTarget();
  expect(await copy.pass()).toBeLessThanOrEqual(23 * MIB);

  // A damaged catalog counts as missing. The full copy also removes what the source does not have.
  overwrite(copy.source.catalogPath, 200, Buffer.from('damage'));
  expect(await sync.catalogDigest(copy.source.catalogPath)).toBe(empty);
  fs.renameSync(join(copy.source.root, 'file'), join(copy.source.root, 'renamed'));
  fs.truncateSync(join(copy.source.root, 'renamed'), 10);
  await copy.pass();
});

test('fails before the target disk is full', async () => {
  const copy = new Copy(testDirectory('-t', 'tmpfs', '-o', 'size=4m,nr_inodes=20', 'skep-test'));
  const { root } = copy.target;
  const full = {
    code: 'resource_exhausted',
    message: expect.stringContaining('not enough disk space') as unknown,
  };
  for (let index = 0; index < 10; index += 1) {
    fs.writeFileSync(join(copy.source.root, String(index)), Buffer.alloc(MIB / 2, 1));
  }
  const records = new TreeRecordReader().push(await buffer(sync.diff(copy.source)));
  await expect(
    applyRecords(root, [{ type: 'progress', totalBytes: 5 * MIB }, ...records]),
  ).rejects.toMatchObject(full);
  expect(fs.readdirSync(root)).toEqual([]);

  await expect(
    applyRecords(
      root,
      records.filter(({ type }) => type !== 'progress'),
    ),
  ).rejects.toMatchObject(full);
  expect(fs.statfsSync(root).bavail * 4096).toBeGreaterThanOrEqual(0.05 * 4 * MIB);

  const files = Array.from({ length: 30 }, (_, index) => entry(String(index), 0o100600, {}, true));
  await expect(applyRecords(root, files)).rejects.toThrow('not enough disk space for the volume: ENOSPC');
});

test('applies the repeated entries of a restore', async () => {
  const root = testDirectory();
  const directory = entry('d', 0o40750);
  const file = entry('d/f', 0o104755, { size: 6, uid: 7 });
  await applyRecords(root, [
    directory,
    file,
    { type: 'data', offset: 3, bytes: Buffer.from('def') },
    entry('other', 0o100600),
    file,
    { type: 'data', offset: 0, bytes: Buffer.from('abc') },
    entry('d/g', 0, { hardLinkTo: 'd/f' }),
    directory,
  ]);
  expect(fs.readFileSync(join(root, 'd/g'), 'utf8')).toBe('abcdef');
  expect(fs.statSync(join(root, 'd/f'))).toMatchObject({ mode: 0o104755, uid: 7, nlink: 2 });
  expect(fs.statSync(join(root, 'd'), { bigint: true }).mtimeNs).toBe(5n);
});

test('writes nothing outside the root or through a file that is not regular', async () => {
  const [root, outside] = [testDirectory(), testDirectory()];
  const data: TreeRecord = { type: 'data', offset: 0, bytes: Buffer.from('new') };
  fs.writeFileSync(join(outside, 'file'), 'old');
  fs.symlinkSync(outside, join(root, 'directory'));
  fs.symlinkSync(join(outside, 'file'), join(root, 'link'));
  await expect(applyRecords(root, [entry('directory/file', 0o100600, { size: 3 }), data])).rejects.toThrow(
    'ENOENT',
  );
  await expect(applyRecords(root, [entry('fifo', 0o10600, { size: 3 }), data])).rejects.toThrow('malformed');
  await applyRecords(root, [entry('link', 0o100600, { size: 3 }), data]);
  expect(fs.readFileSync(join(root, 'link'), 'utf8')).toBe('new');
  expect(fs.readFileSync(join(outside, 'file'), 'utf8')).toBe('old');
});

test('the catalog matches what was sent while the tree changes during the pass', async () => {
  const copy = new Copy();
  const path = (name: string): string => join(copy.source.root, name);
  fs.writeFileSync(path('a'), Buffer.alloc(24 * MIB, 'data'));
  fs.writeFileSync(path('b'), 'vanishes');
  fs.writeFileSync(path('c'), 'becomes a directory');
  async function* interfere(): AsyncGenerator<Buffer> {
    for await (const chunk of sync.diff(copy.source) as AsyncIterable<Buffer>) {
      if (fs.existsSync(path('b'))) {
        fs.rmSync(path('b'));
        fs.rmSync(path('c'));
        fs.mkdirSync(path('c'));
        // Last, because only the unread data of `a` keeps the worker thread from reaching `b`.
        fs.truncateSync(path('a'), 100);
      }
      yield chunk;
    }
  }
  const applied = await sync.apply(copy.target, Readable.from(interfere()));
  expect(await sync.scan(copy.target)).toEqual(applied);
  expect(fs.readdirSync(copy.target.root)).toEqual(['a', 'c']);
  await copy.pass();
});
