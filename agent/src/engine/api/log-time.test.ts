import { expect, test } from 'vitest';

import { toEpochNanoseconds } from './log-time.ts';

test.each([
  ['1970-01-01T00:00:01.000000002Z', '1000000002'],
  ['1970-01-01T01:00:01.5+01:00', '1500000000'],
  ['yesterday', '0'],
])('converts %s to %s ns', (timestamp, expected) => {
  expect(toEpochNanoseconds(timestamp)).toBe(expected);
});
