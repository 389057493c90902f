import { expect, test } from 'vitest';

import { parseRetryAfter } from './retry-after.ts';

const NOW_MS = Date.UTC(2026, 0, 5, 12, 0, 0);

test.each([
  ['0', 0],
  ['120', 120_000],
  [' 3 ', 3000],
  ['Mon, 05 Jan 2026 12:00:30 GMT', 30_000],
  ['Monday, 05-Jan-26 12:00:30 GMT', 30_000],
  ['Mon, 05 Jan 2026 11:00:00 GMT', 0],
  ['-1', undefined],
  ['1.5', undefined],
  ['2026', 2_026_000],
  ['9'.repeat(20), 1e12],
  ['soon', undefined],
  ['', undefined],
  [undefined, undefined],
])('parses %j as %s ms', (header, expected) => {
  expect(parseRetryAfter(header, NOW_MS)).toBe(expected);
});
