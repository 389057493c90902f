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
