import { join } from 'node:path';

import { expect, test } from 'vitest';

import { readDirectoryOrEmpty, readFileOrEmpty } from './optional-files.ts';

test('reads a path that exists', () => {
  expect(readFileOrEmpty(import.meta.filename)).toContain('vitest');
  expect(readDirectoryOrEmpty(import.meta.dirname)).toContain('optional-files.ts');
});

test('reads a missing path as empty', () => {
  const missing = join(import.meta.dirname, 'missing');
  expect(readFileOrEmpty(missing)).toBe('');
  expect(readDirectoryOrEmpty(missing)).toEqual([]);
});
