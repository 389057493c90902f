import { expect, test } from 'vitest';

import { formatShortChange } from './short-change.ts';

test.each([
  [3, 5, '3 → 5'],
  [`web:1@sha256:${'ab'.repeat(32)}`, 'web:2', 'web:1 → web:2'],
  [`web:1@sha256:${'ab'.repeat(32)}`, 'web:1', undefined],
  ['A=1', 'A=1\nB=2', undefined],
  ['', '256M', undefined],
  [[], [1], undefined],
])('formats the change from %j to %j as %j', (before, after, expected) => {
  expect(formatShortChange(before, after)).toBe(expected);
});
