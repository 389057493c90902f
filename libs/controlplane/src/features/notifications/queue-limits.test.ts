import { expect, test } from 'vitest';

import { limitQueue } from './queue-limits.ts';

test.each([
  [100, 50],
  [64 * 1024, 4],
])('keeps the newest messages of %d bytes, and those of other channels', (sizeBytes, count) => {
  const other = { id: 'other', channel: 'other', body: '{}' };
  const body = 'x'.repeat(sizeBytes);
  const stuck = Array.from({ length: 60 }, (_, index) => ({ id: String(index), channel: 'stuck', body }));
  expect(limitQueue([other, ...stuck])).toEqual([other, ...stuck.slice(-count)]);
});
