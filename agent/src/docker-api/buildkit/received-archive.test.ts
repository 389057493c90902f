import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';

import { FILE_MODE, type FileStat, type ReceivedFile } from '@skep/buildkit';
import { expect, test } from 'vitest';

import { archiveOf, tarEntryOf } from './received-archive.ts';

const file: FileStat = {
  path: 'a',
  mode: 0o644,
  uid: 1000,
  gid: 1000,
  size: '3',
  modTime: '1700000000123456789',
  linkname: '',
  xattrs: {},
};

test.each([
  [{}, { type: 'file', mode: 0o644, sizeBytes: 3 }],
  [{ mode: FILE_MODE.directory + 0o755 }, { type: 'directory', mode: 0o755, sizeBytes: 0 }],
  [{ mode: FILE_MODE.setuid + 0o755 }, { type: 'file', mode: 0o4755 }],
  [
    { mode: FILE_MODE.symlink + 0o777, linkname: 'b' },
    { type: 'symlink', linkPath: 'b' },
  ],
  [{ linkname: 'b' }, { type: 'link', linkPath: 'b', sizeBytes: 0 }],
  [{ mode: FILE_MODE.pipe + 0o600 }, { type: 'fifo' }],
])('%o becomes %o', (stat, entry) => {
  expect(tarEntryOf({ ...file, ...stat })).toMatchObject(entry);
});

test('keeps sub-millisecond times and skips sockets', () => {
  expect(tarEntryOf(file)?.modifiedAtMs).toBeCloseTo(1_700_000_000_123.456, 2);
  expect(tarEntryOf({ ...file, mode: FILE_MODE.socket })).toBeUndefined();
});

test.each([
  ['grows', 3, 700],
  ['shrinks', 700, 3],
  ['vanishes', 700, 0],
  ['outgrows the memory buffer', 3, 18_500_000],
  ['is large and shrinks', 20_000_000, 9_000_001],
])('a file that %s after it was listed has the content that was sent', async (_name, size, sentBytes) => {
  const sent = randomBytes(sentBytes);
  const chunks = [0, 9e6, 18e6].map((start) => sent.subarray(start, start + 9e6));
  const files: ReceivedFile[] = [
    { stat: { ...file, size }, content: Readable.from(chunks) },
    { stat: { ...file, path: 'next' }, content: Readable.from([Buffer.from('end')]) },
  ];
  let reported = 0;
  const input = await buffer(archiveOf(Readable.from(files), (bytes) => (reported = bytes)));
  const extracted = execFileSync('tar', ['-xO'], { input, maxBuffer: Infinity });
  expect(extracted.equals(Buffer.concat([sent, Buffer.from('end')]))).toBe(true);
  expect(reported).toBe(sentBytes + 3);
});
