import { Readable } from 'node:stream';

import { describe, expect, test } from 'vitest';

import { findDifference, parseFileList, planPass, type FileList } from './file-list.ts';

const NOW = 1000;
const line = (path: string, { type = 'f', inode = 1, links = 1, size = 5, ctime = 100 } = {}): string =>
  `${type} 644 0 0 ${size} 8 ${inode} ${links} 100.0000000010 ${ctime}.0000000000 ${path}\0`;
const directory = (path: string): string => line(path, { type: 'd' });

/** One byte per chunk, so that records span chunks. */
function list(...lines: string[]): Promise<FileList> {
  const bytes = Buffer.from(`${NOW}\0${directory('')}${lines.join('')}`, 'latin1');
  return parseFileList(Readable.from([...bytes].map((byte) => Buffer.of(byte))));
}

const catalogOf = (files: FileList) =>
  planPass(files, new Map(), new Map()).catalogAfter(new Set(files.keys()));

describe('the list of a volume', () => {
  test('keeps any bytes in a name, and omits sockets', async () => {
    const files = await list(line('a b\n\xff'), line('socket', { type: 's' }));
    expect([...files.keys()]).toEqual(['', 'a b\n\xff']);
    expect(files.get('a b\n\xff')).toMatchObject({ mode: 0o100644, size: 5, mtimeNs: 100_000_000_001n });
  });

  test.each([
    ['is empty', ''],
    ['is cut off', `${NOW}\0${directory('')}f 644`],
    ['has another format', `${NOW}\0/volume\0`],
  ])('is rejected if it %s', async (_, text) => {
    await expect(parseFileList(Readable.from([Buffer.from(text)]))).rejects.toThrow('GNU find');
  });
});

describe('a pass', () => {
  test('sends nothing for an unchanged volume, and everything without a catalog', async () => {
    const files = await list(directory('d'), line('d/a'));
    expect(planPass(files, files, catalogOf(files))).toMatchObject({ send: [], remove: [] });
    expect(planPass(files, files, new Map()).send).toEqual(['', 'd', 'd/a']);
  });

  test('sends a file that changed without a new size or time, even after an interruption or a failed read', async () => {
    const before = await list(line('a'), line('b'));
    const after = await list(line('a', { ctime: 200 }), line('b'));
    const pass = planPass(after, before, catalogOf(before));
    expect(pass.send).toEqual(['', 'a']);
    expect(planPass(after, before, pass.catalogDuring).send).toContain('a');
    expect(planPass(after, before, pass.catalogAfter(new Set())).send).toContain('a');
    expect(planPass(after, after, pass.catalogAfter(new Set(['a']))).send).toEqual([]);
  });

  test('continues an interrupted first pass at the partly written file', async () => {
    const files = await list(line('a'), line('b'), line('c'));
    const staged = await list(line('a'), line('b', { size: 2 }));
    const { catalogDuring } = planPass(files, new Map(), new Map());
    expect(planPass(files, staged, catalogDuring).send).toEqual(['', 'b', 'c']);
  });

  test('sends a file again that was written while it was listed', async () => {
    const files = await list(line('a', { ctime: NOW - 1 }));
    expect(planPass(files, files, catalogOf(files)).send).toEqual(['', 'a']);
  });

  test('sends all names of a hard-linked file, and removes a directory with one record', async () => {
    const linked = { inode: 7, links: 2 };
    const before = await list(line('a', linked), directory('old'), line('old/b', linked));
    const after = await list(line('a', linked), directory('new'), line('new/b', linked));
    expect(planPass(after, before, catalogOf(before))).toMatchObject({
      send: ['', 'a', 'new', 'new/b'],
      remove: ['old'],
    });
  });
});

test('the verification finds missing, extra, different and rewritten files', async () => {
  const files = await list(line('a'));
  expect(findDifference(files, files, files)).toBeUndefined();
  expect(findDifference(files, files, await list())).toBe('a');
  expect(findDifference(files, files, await list(line('a'), line('b')))).toBe('b');
  expect(findDifference(files, files, await list(line('a', { size: 4 })))).toBe('a');
  expect(findDifference(files, await list(line('a', { ctime: 200 })), files)).toBe('a');
});
