import { expect, test } from 'vitest';

import { ignoreLines } from '@skep/buildkit/patterns';

import { followPaths } from './follow-paths.ts';

test('parses the lines of an ignore file into patterns', () => {
  const text =
    '\uFEFF# comment\r\n\r\n  node_modules/  \r\n/dist\r\n!dist/keep\r\n! /odd/../even\r\n**/*.log\r\n#no\r\n/\r\n';
  expect(ignoreLines(text)).toEqual(['node_modules', 'dist', '!dist/keep', '!even', '**/*.log', '/']);
  expect(ignoreLines('')).toEqual([]);
});

test.each([
  [undefined, []],
  [['.'], []],
  [['src', './'], []],
  [
    ['/src/', './package*.json', 'src', '../outside'],
    ['src', 'package*.json', 'outside'],
  ],
])('the sources %o select the paths %o', (sources, paths) => {
  expect(followPaths(sources)).toEqual(paths);
});
