import { expect, test } from 'vitest';

import { writeMetadata } from './metadata.ts';

test('a path with a space at either end is escaped, because HTTP/2 forbids it in a header', () => {
  expect(writeMetadata({ paths: [' a ', 'b+'], plain: ['a b'] })).toEqual({
    paths: ['%20a%20', 'b%2B'],
    'paths-encoded': ['1'],
    plain: ['a b'],
  });
});
