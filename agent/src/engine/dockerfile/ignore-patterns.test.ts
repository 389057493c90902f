import { expect, test } from 'vitest';

import { IgnorePatterns } from './ignore-patterns.ts';

const PATHS = ['a.md', 'b.txt', 'd', 'd/c.md', 'd/e/f.md'];

test.each([
  ['*.md', 'a.md'],
  ['**/*.md', 'a.md d/c.md d/e/f.md'],
  ['**.md !d/e', 'a.md d/c.md'],
  ['d/', 'd d/c.md d/e/f.md'],
  ['d/**', 'd/c.md d/e/f.md'],
  ['* !d d/*/?.md', 'a.md b.txt d/e/f.md'],
  ['[^b-z].*', 'a.md'],
  ['\\*.md', ''],
])('%s excludes %j', (patterns, excluded) => {
  const matcher = new IgnorePatterns(patterns.split(' '));
  expect(PATHS.filter((path) => matcher.excludes(path)).join(' ')).toBe(excluded);
});
