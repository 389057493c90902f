import { encode } from 'cborg';
import fc from 'fast-check';
import { expect, test } from 'vitest';

import { encodeCbor } from './codec.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

/** Snapshots and digests of managers with different versions must be equal, byte for byte. */
function expectSameBytes(value: unknown): void {
  expect(hex(encodeCbor(value))).toBe(hex(encode(value, { ignoreUndefinedProperties: true })));
}

const text = fc.oneof(
  fc.string({ maxLength: 30 }),
  fc.string({ unit: 'binary', maxLength: 3 }),
  fc.constant('\ud800'),
);

test('encodes any value as the library does', () => {
  const values = [
    text,
    fc.maxSafeInteger(),
    fc.integer(),
    fc.double(),
    fc.uint8Array(),
    fc.constantFrom(undefined, null, true, false),
  ];
  const anything = fc.anything({ key: text, values, withNullPrototype: true, withSparseArray: false });
  fc.assert(fc.property(anything, expectSameBytes), { numRuns: 500 });
});

test('encodes the boundaries of each header size as the library does', () => {
  const limits = [0, 24, 2 ** 8, 2 ** 16, 2 ** 31, 2 ** 32, 2 ** 53];
  expectSameBytes(limits.flatMap((limit) => [limit - 1, limit, -limit, -limit - 1]));
  expectSameBytes(
    [23, 24, 255, 256, 65_536, 300_000].map((length) => ({ ['k'.repeat(length)]: new Uint8Array(length) })),
  );
});

test('rejects a circular value', () => {
  const circular: unknown[] = [];
  circular.push({ circular });
  expect(() => encodeCbor(circular)).toThrow('circular');
});
