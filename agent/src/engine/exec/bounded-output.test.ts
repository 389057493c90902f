import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';

import { expect, test } from 'vitest';

import { BoundedOutput } from './bounded-output.ts';

test.each([
  [false, 'abcde'],
  [true, 'ghijk'],
])('keeps five bytes of a longer output (keepsLast: %s)', async (keepsLast, expected) => {
  const output = new BoundedOutput(5, keepsLast);
  const stream = Readable.from([
    Buffer.from('abc'),
    Buffer.from('defg'),
    Buffer.from('hi'),
    Buffer.from('jk'),
  ]);
  output.collect(stream);
  output.collect(undefined);
  await finished(stream);
  expect(output.bytes.toString()).toBe(expected);
});
