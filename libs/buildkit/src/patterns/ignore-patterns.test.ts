import { expect, test } from 'vitest';

import { IgnorePatterns } from './ignore-patterns.ts';

const PATHS = ['a.js', 'b.txt', 'd', 'd/c.js', 'd/e/f.js'];

test.each([
  ['*.js', 'a.js'],
  ['**/*.js', 'a.js d/c.js d/e/f.js'],
  ['**.js !d/e', 'a.js d/c.js'],
  ['d/', 'd d/c.js d/e/f.js'],
  ['d/**', 'd/c.js d/e/f.js'],
  ['* !d d/*/?.js', 'a.js b.txt d/e/f.js'],
  ['[^b-z].*', 'a.js'],
  ['\\*.js', ''],
])('%s excludes %j', (patterns, excluded) => {
  const matcher = new IgnorePatterns(patterns.split(' '));
  expect(PATHS.filter((path) => matcher.excludes(path)).join(' ')).toBe(excluded);
});

test('the work of matching is limited for all paths together', () => {
  const patterns = new IgnorePatterns([`[b]${'?'.repeat(100_000)}`]);
  const paths = Array.from({ length: 1000 }, () => 'a'.repeat(200));
  expect(() => paths.filter((path) => patterns.excludes(path))).toThrow(
    /\.dockerignore .* too long to match/,
  );
});
