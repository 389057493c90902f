import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  linkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, posix, win32 } from 'node:path';

import { TarReader, encodeTarHeader } from '@skep/oci/tar';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { parseLocation, planCopy } from './copy-plan.ts';
import { packLocal } from './local-archive.ts';
import { LocalExtractor } from './local-extractor.ts';

type Entry = Parameters<typeof encodeTarHeader>[0];
let root = '';
const at = (path: string): string => join(root, path);

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-cp-'));
  mkdirSync(at('out'));
  writeFileSync(at('kept'), 'good');
});
afterEach(() => rmSync(root, { recursive: true }));

function extract(chunks: Iterable<Uint8Array>, name = 'out'): void {
  const extractor = new LocalExtractor({
    directory: root,
    name,
    prefix: 'src',
    keepsOwners: false,
    onSkipped: () => undefined,
  });
  const reader = new TarReader(extractor);
  try {
    [...chunks].forEach((chunk) => reader.push(chunk));
    reader.finish();
    extractor.finish();
  } finally {
    extractor.abandon();
  }
}

const plan = (from: string, isSourceDirectory: boolean, to: string, isDirectory: boolean | undefined) =>
  planCopy(
    { path: from, paths: posix, isDirectory: isSourceDirectory },
    { path: to, paths: posix, isDirectory },
  );

test('follows the destination rules of docker cp', () => {
  expect(plan('/a/f', false, '/b/g', undefined)).toEqual({ directory: '/b', name: 'g' });
  expect(plan('/a/f', false, '/b/g', false)).toEqual({ directory: '/b', name: 'g' });
  expect(plan('/a/f', false, '/b', true)).toEqual({ directory: '/b', name: 'f' });
  expect(plan('/a/', true, '/b', true)).toEqual({ directory: '/b', name: 'a' });
  expect(plan('/a/.', true, '/b', true)).toEqual({ directory: '/b', name: '' });
  expect(plan('/a', true, '/b/c/', undefined)).toEqual({ directory: '/b', name: 'c' });
  expect(() => plan('/a/f', false, '/b/', undefined)).toThrow('does not exist');
  expect(() => plan('/a', true, '/b', false)).toThrow('cannot copy a directory');
  expect(() => plan('/a/f/', false, '/b', true)).toThrow('is not a directory');
});

test('distinguishes task paths from local paths', () => {
  expect(parseLocation('web.1:/a:b', posix)).toEqual({ task: 'web.1', path: '/a:b' });
  expect(parseLocation('./a:b', posix)).toEqual({ path: './a:b' });
  expect(() => parseLocation('web:', posix)).toThrow('has no path');
});

test('keeps links and modes, except setuid', () => {
  mkdirSync(at('in/sub'), { recursive: true });
  writeFileSync(at('in/sub/run'), 'text', { mode: 0o4700 });
  linkSync(at('in/sub/run'), at('in/twin'));
  symlinkSync('sub/run', at('in/link'));
  extract(packLocal(at('in'), 'src', { keepsOwners: false, isWindows: false, onSkipped: () => undefined }));
  expect(readFileSync(at('out/twin'), 'utf8')).toBe('text');
  expect(statSync(at('out/sub/run'))).toMatchObject({ mode: 0o100700, nlink: 2 });
  expect(readlinkSync(at('out/link'))).toBe('sub/run');
});

test('a copy of the contents of a directory keeps the mode of the destination', () => {
  const options = { keepsOwners: false, isWindows: false, onSkipped: () => undefined };
  extract(packLocal(at('out'), 'src', options), '');
  expect(statSync(root).mode).toBe(0o40700);
  // An upload has no entry for the directory, which nodes up to 0.3.0 would apply.
  expect(Buffer.concat([...packLocal(at('out'), '', options)]).some(Boolean)).toBe(false);
});

test('converts the modes and links of Windows', () => {
  mkdirSync(at('in'));
  writeFileSync(at('in/file'), 'text');
  chmodSync(at('in/file'), 0o666);
  chmodSync(at('in'), 0o766);
  symlinkSync('..\\in\\file', at('in/link'));
  extract(packLocal(at('in'), 'src', { keepsOwners: false, isWindows: true, onSkipped: () => undefined }));
  expect([statSync(at('out')).mode, statSync(at('out/file')).mode]).toEqual([0o40755, 0o100755]);
  expect(readlinkSync(at('out/link'))).toBe('../in/file');
});

test('a final backslash names a directory only on Windows', () => {
  const file = { path: '/a/f', paths: posix, isDirectory: false };
  const destination = { path: 'new\\', isDirectory: undefined };
  expect(() => planCopy(file, { ...destination, paths: win32 })).toThrow('does not exist');
  expect(planCopy(file, { ...destination, paths: posix })).toEqual({ directory: '.', name: 'new\\' });
});

const parentLink: Entry = { path: 'src/up', type: 'symlink', linkPath: '..' };

test.each<[string, Entry[]]>([
  ['a parent path', [{ path: '../kept', type: 'file' }]],
  ['a sibling of the source', [{ path: 'src/../kept', type: 'file' }]],
  ['a path through a link', [parentLink, { path: 'src/up/kept', type: 'file' }]],
  ['a directory over a link', [parentLink, { path: 'src/up', type: 'directory' }]],
  ['a hard link through a link', [parentLink, { path: 'src/twin', type: 'link', linkPath: 'src/up/kept' }]],
])('rejects %s', (_title, entries) => {
  expect(() => extract(entries.map((entry) => encodeTarHeader(entry)))).toThrow(
    /outside the destination|cannot replace/,
  );
  expect(readFileSync(at('kept'), 'utf8')).toBe('good');
  expect(readdirSync(root).sort()).toEqual(['kept', 'out']);
});

test('replaces a link instead of writing through it', () => {
  symlinkSync('../kept', at('out/file'));
  extract([encodeTarHeader({ path: 'src/file', type: 'file' })]);
  expect(readFileSync(at('kept'), 'utf8')).toBe('good');
});

test('keeps the existing file if the archive is truncated', () => {
  const header = encodeTarHeader({ path: 'src', type: 'file', sizeBytes: 100 });
  expect(() => extract([header, Buffer.from('part')], 'kept')).toThrow('malformed');
  expect(readFileSync(at('kept'), 'utf8')).toBe('good');
  expect(readdirSync(root).sort()).toEqual(['kept', 'out']);
});
