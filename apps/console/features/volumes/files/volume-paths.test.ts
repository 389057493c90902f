import { expect, test } from 'vitest';

import { joinPath, formatMode, breadcrumbsOf } from './volume-paths.ts';

test('builds a breadcrumb for each parent directory', () => {
  expect(breadcrumbsOf('/')).toEqual([{ name: '/', path: '/' }]);
  expect(breadcrumbsOf('/a/b c')).toEqual([
    { name: '/', path: '/' },
    { name: 'a', path: '/a' },
    { name: 'b c', path: '/a/b c' },
  ]);
  expect([joinPath('/', 'a'), joinPath('/a', 'b')]).toEqual(['/a', '/a/b']);
});

test.each([
  [0o644, 'rw-r--r--'],
  [0o750, 'rwxr-x---'],
  [0o4755, 'rwxr-xr-x'],
  [0, '---------'],
])('formats the mode %i as %s', (mode, text) => {
  expect(formatMode(mode)).toBe(text);
});
