import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { errnoOf, isDiskFull, readTextIfPresent, sha256OfFile } from './fs.ts';

const systemError = (code: string): Error => Object.assign(new Error(code), { code });

test('sha256OfFile hashes a file that takes several reads', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'skep-fs-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, 'file');
  await writeFile(path, 'a'.repeat(1_000_000));

  // A test vector of FIPS 180.
  expect(await sha256OfFile(path)).toBe('cdc76e5c9914fb9281a1c7e284d73e67f1809a48a497200e046d39ccc7112cd0');
});

test('readTextIfPresent returns undefined for a missing file, and throws other errors', () => {
  expect(readTextIfPresent(import.meta.filename)).toContain('readTextIfPresent');
  expect(readTextIfPresent(`${import.meta.filename}.missing`)).toBeUndefined();
  expect(() => readTextIfPresent(import.meta.dirname)).toThrow('EISDIR');
});

test('errnoOf returns the code of a system error, and an empty string otherwise', () => {
  expect([systemError('ENOENT'), new Error('failed'), undefined].map(errnoOf)).toEqual(['ENOENT', '', '']);
});

test('isDiskFull accepts a full disk and an exceeded quota', () => {
  expect(['ENOSPC', 'EDQUOT', 'EIO'].map(systemError).map(isDiskFull)).toEqual([true, true, false]);
});
