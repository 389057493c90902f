import { expect, test } from 'vitest';

import { TreeRecordReader, decodeTreeEntry, encodeTreeEntry, encodeTreeRecord } from './tree-codec.ts';
import type { TreeEntry, TreeRecord } from './tree-records.ts';

const ENTRY: TreeEntry = {
  path: 'a/\u00ff',
  mode: 0o100644,
  uid: 1,
  gid: 2,
  mtimeNs: -3_000_000_004n,
  size: 2 ** 40,
  device: 0,
  linkTarget: '',
  hardLinkTo: '',
  isSparse: true,
  xattrs: [['user.a', Uint8Array.of(9)]],
};

const RECORDS: TreeRecord[] = [
  { type: 'volume', name: 'db' },
  { type: 'entry', entry: ENTRY, isFresh: true },
  { type: 'data', offset: 2 ** 33, bytes: new Uint8Array(300).fill(7) },
  { type: 'chunk', offset: 0, length: 5, sha256: new Uint8Array(32).fill(1) },
  { type: 'hole', offset: 65_536, length: 2 ** 39 },
  { type: 'remove', path: '..a/b..' },
  { type: 'progress', totalBytes: Number.MAX_SAFE_INTEGER },
  { type: 'summary', summary: { labels: { owner: 'Zoë' }, dataId: 'id', frozenMs: 1.5 } },
  { type: 'end', digest: 'abc' },
];

test('the entry format that backups store does not change', () => {
  const stored = Uint8Array.from([
    3, 97, 47, 255, 3, 164, 131, 2, 1, 2, 3, 4, 128, 128, 128, 128, 128, 32, 0, 0, 0, 1, 6, 117, 115, 101,
    114, 46, 97, 1, 9,
  ]);
  expect(encodeTreeEntry(ENTRY)).toEqual(stored);
  expect(decodeTreeEntry(stored)).toEqual(ENTRY);
});

test.each([1, 2, 5, 6, 64, 1000])('records are decoded from pieces of %i bytes', (size) => {
  const bytes = Uint8Array.from(RECORDS.flatMap((record) => Array.from(encodeTreeRecord(record))));
  const reader = new TreeRecordReader();
  const records: TreeRecord[] = [];
  for (let start = 0; start < bytes.length; start += size) {
    records.push(...reader.push(bytes.subarray(start, start + size)));
  }
  expect(records).toEqual(RECORDS);
});

test.each(['/a', '..', 'a/../b', 'a/', 'a//b', './a', 'a\0b'])('the path %j is rejected', (path) => {
  expect(() => new TreeRecordReader().push(encodeTreeRecord({ type: 'remove', path }))).toThrow('malformed');
  expect(() => decodeTreeEntry(encodeTreeEntry({ ...ENTRY, path }))).toThrow('malformed');
  expect(() => decodeTreeEntry(encodeTreeEntry({ ...ENTRY, hardLinkTo: path }))).toThrow('malformed');
});

test.each([
  ['too large', [2, 0, 0, 0, 1]],
  ['unknown record type', [99, 0, 0, 0, 0]],
  ['too short', [5, 2, 0, 0, 0, 9, 97]],
  ['invalid snapshot summary', [8, 3, 0, 0, 0, 2, 123, 125]],
])('a malformed record is rejected: %s', (message, bytes) => {
  expect(() => new TreeRecordReader().push(Uint8Array.from(bytes))).toThrow(message);
});
