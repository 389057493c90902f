import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { ArchivePool } from './archive-pool.ts';

/** Requires root. The file next to the volume must stay unreachable. */
const host = mkdtempSync(join(tmpdir(), 'skep-volume-files-'));
const root = join(host, 'volume');
const pool = new ArchivePool();

beforeAll(() => {
  mkdirSync(join(root, 'conf'), { recursive: true });
  writeFileSync(join(host, 'secret'), 'of the host');
  writeFileSync(join(root, 'conf', 'app.ini'), 'old');
  chownSync(join(root, 'conf', 'app.ini'), 70, 71);
  chmodSync(join(root, 'conf', 'app.ini'), 0o640);
  chownSync(join(root, 'conf'), 33, 34);
  symlinkSync('../../../../secret', join(root, 'up'));
  symlinkSync(join(host, 'secret'), join(root, 'absolute'));
  symlinkSync(host, join(root, 'folder'));
  symlinkSync('round', join(root, 'round'));
  symlinkSync('conf/app.ini', join(root, 'inside'));
});

afterAll(async () => {
  await pool.close();
  rmSync(host, { recursive: true, force: true });
});

const read = async (path: string): Promise<string> =>
  Buffer.concat((await pool.content({ kind: 'content', root, path }).toArray()) as Buffer[]).toString();
const list = (path: string, entriesMax = 100) => pool.list({ kind: 'list', root, path, entriesMax });
const write = (path: string, source: Readable | string) =>
  pool.replace(
    { kind: 'replace', root, path },
    typeof source === 'string' ? Readable.from([Buffer.from(source)]) : source,
  );

test('lists a directory with file metadata', async () => {
  const { entries, isTruncated } = await list('/');
  expect(entries.map(({ name }) => name)).toEqual(['absolute', 'conf', 'folder', 'inside', 'round', 'up']);
  expect(isTruncated).toBe(false);
  expect(entries[3]).toMatchObject({ linkTarget: 'conf/app.ini' });
  expect((await list('conf')).entries).toMatchObject([
    { name: 'app.ini', uid: 70, gid: 71, sizeBytes: 3, linkTarget: '' },
  ]);
  expect(await list('/', 2)).toMatchObject({ isTruncated: true, entries: { length: 2 } });
});

test.each(['/../secret', 'conf/../../secret', 'up', 'absolute', 'folder/secret', 'round', 'conf/app.ini/x'])(
  'does not escape the volume through %s',
  async (path) => {
    await expect(read(path)).rejects.toMatchObject({ code: 'not_found' });
    await expect(list(path)).rejects.toMatchObject({ code: 'not_found' });
  },
);

test('follows a link inside the volume, and rejects the wrong file type', async () => {
  expect(await read('inside')).toBe('old');
  await expect(read('conf')).rejects.toMatchObject({
    code: 'invalid_argument',
    message: '/conf is a directory',
  });
  await expect(list('conf/app.ini')).rejects.toMatchObject({ code: 'invalid_argument' });
  await expect(write('conf', 'x')).rejects.toMatchObject({ code: 'invalid_argument' });
  await expect(write('missing/x', 'x')).rejects.toMatchObject({ code: 'not_found' });
});

test("keeps the owner and mode of a replaced file, and gives a new one the directory's owner", async () => {
  await write('inside', 'new');
  const file = join(root, 'conf', 'app.ini');
  expect(readFileSync(file, 'utf8')).toBe('new');
  expect(statSync(file)).toMatchObject({ uid: 70, gid: 71, mode: 0o100640 });
  await write('conf/more.ini', 'more');
  expect(statSync(join(root, 'conf', 'more.ini'))).toMatchObject({ uid: 33, gid: 34, mode: 0o100644 });
});

test('keeps a write through an escaping link inside the volume', async () => {
  await write('up', 'mine');
  expect(readFileSync(join(host, 'secret'), 'utf8')).toBe('of the host');
  expect(readFileSync(join(root, 'up'), 'utf8')).toBe('mine');
});

test('leaves no changes or temporary files after an interrupted write', async () => {
  const source = new PassThrough();
  source.write('half');
  const written = write('conf/app.ini', source);
  source.destroy(new Error('gone'));
  await expect(written).rejects.toMatchObject({ code: 'unavailable' });
  expect(readFileSync(join(root, 'conf', 'app.ini'), 'utf8')).toBe('new');
  expect(readdirSync(join(root, 'conf'))).toEqual(['app.ini', 'more.ini']);
});
