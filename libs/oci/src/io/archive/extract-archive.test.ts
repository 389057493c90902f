import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { TarReader } from '../../core/tar-reader.ts';
import { encodeTarHeader, tarEnd, tarPadding } from '../../core/tar-writer.ts';
import { ArchiveExtractor } from './extract-archive.ts';

const HEADER = encodeTarHeader({ path: 'hosts', type: 'file', sizeBytes: 3, mode: 0o644 });
const ARCHIVE = [HEADER, Buffer.from('new'), tarPadding(3), tarEnd()];

let root = '';

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-extract-'));
  writeFileSync(join(root, 'hosts'), 'old');
});
afterEach(() => rmSync(root, { recursive: true }));

const contents = (): string[] => readdirSync(root).map((name) => readFileSync(join(root, name), 'utf8'));

function extract(chunks: readonly Uint8Array[], restoresRoot = false): void {
  const limits = { bytesMax: 100, entriesMax: 10 };
  const extractor = new ArchiveExtractor({
    root,
    asLayer: false,
    noOverwriteDirNonDir: true,
    restoresRoot,
    owner: userInfo(),
    ...limits,
  });
  const reader = new TarReader(extractor);
  try {
    chunks.forEach((chunk) => reader.push(chunk));
    reader.finish();
    extractor.finish();
  } finally {
    extractor.abandon();
  }
}

test('replaces a file only when its new content is complete', () => {
  expect(() => extract([HEADER, Buffer.from('n')])).toThrow('malformed');
  expect(contents()).toEqual(['old']);
  extract(ARCHIVE);
  expect(contents()).toEqual(['new']);
});

test.each(['.', './', '/', './.'])('applies the entry %s to the destination only in a restore', (path) => {
  const archive = [encodeTarHeader({ path, type: 'directory', mode: 0o755, modifiedAtMs: 1000 }), tarEnd()];
  const before = statSync(root);
  extract(archive);
  expect(statSync(root)).toEqual(before);
  extract(archive, true);
  expect(statSync(root)).toMatchObject({ mode: 0o40755, mtimeMs: 1000 });
});

/** One byte per chunk. */
function sparseArchive(map: string, data: string, size: number): Uint8Array[] {
  const content = Buffer.from(map.replaceAll(' ', '\n').padEnd(512, '\0') + data);
  const header = encodeTarHeader(
    { path: 'GNUSparseFile.0/hosts', type: 'file', sizeBytes: content.length },
    { 'GNU.sparse.major': '1', 'GNU.sparse.name': 'hosts', 'GNU.sparse.realsize': String(size) },
  );
  return [...header, ...content].map((byte) => Uint8Array.of(byte));
}

test('expands a sparse file', () => {
  extract(sparseArchive('2 1 2 5 1 ', 'abc', 7));
  expect(contents()).toEqual(['\0ab\0\0c\0']);
});

test.each([
  ['overlapping regions', '2 1 2 2 1 ', 7, 'malformed'],
  ['a region after its end', '1 5 3 ', 7, 'malformed'],
  ['missing data', '1 0 4 ', 7, 'malformed'],
  ['excess data', '1 0 2 ', 7, 'malformed'],
  ['an incomplete map', '2 0 3 ', 7, 'malformed'],
  ['too many regions', '500001 ', 7, 'regions'],
  ['holes beyond the size limit', '1 0 3 ', 101, 'more than 100 bytes'],
])('rejects a sparse file with %s', (_, map, size, message) => {
  expect(() => extract(sparseArchive(map, 'abc', size))).toThrow(message);
  expect(contents()).toEqual(['old']);
});
