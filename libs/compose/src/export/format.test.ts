import { expect, test } from 'vitest';

import { formatSize } from './format.ts';

test.each([
  [3 * 1024 ** 3, '3G'],
  [1536 * 1024 ** 2, '1536M'],
  [64 * 1024, '64K'],
  [1_000_000_000, 1_000_000_000],
  [-1, -1],
  [0, 0],
  [undefined, undefined],
])('formats %s bytes as %s', (bytes, text) => {
  expect(formatSize(bytes)).toBe(text);
});
