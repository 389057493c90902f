import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { createPrivateDirectory } from './compile-cache.ts';

let home = '';
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'skep-cache-'));
});
afterEach(() => rmSync(home, { recursive: true }));

test('creates the directory and its parents for this user alone', () => {
  expect(createPrivateDirectory(join(home, 'a/b'))).toBe(join(home, 'a/b'));
  expect(statSync(join(home, 'a')).mode & 0o777).toBe(0o700);
  expect(statSync(join(home, 'a/b')).mode & 0o777).toBe(0o700);
});

test.each([0o770, 0o777, 0o1777])('rejects a directory with the mode %i', (mode) => {
  chmodSync(home, mode);
  expect(createPrivateDirectory(home)).toBeUndefined();
});

test('rejects a directory that others can replace, also behind a symlink', () => {
  mkdirSync(join(home, 'shared/cache'), { recursive: true, mode: 0o700 });
  chmodSync(join(home, 'shared'), 0o777);
  symlinkSync('shared/cache', join(home, 'link'));
  expect(createPrivateDirectory(join(home, 'shared/cache'))).toBeUndefined();
  expect(createPrivateDirectory(join(home, 'link'))).toBeUndefined();
});

test("creates nothing in another user's home directory", () => {
  if (process.getuid?.() === 0) {
    chownSync(home, 65_534, 65_534);
  } else {
    vi.spyOn(process as { getuid: () => number }, 'getuid').mockReturnValueOnce(65_534);
  }
  expect(createPrivateDirectory(join(home, '.cache/skep'))).toBeUndefined();
  expect(readdirSync(home)).toEqual([]);
});

test('returns undefined if the directory cannot be created', () => {
  writeFileSync(join(home, 'file'), '');
  expect(createPrivateDirectory(join(home, 'file/cache'))).toBeUndefined();
});
