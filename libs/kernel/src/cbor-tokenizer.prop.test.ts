import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { decode } from 'cborg';
import fc from 'fast-check';
import { expect, test } from 'vitest';

import { decodeCbor, encodeCbor } from './codec.ts';

function outcomeOf(read: () => unknown): unknown {
  try {
    return { value: read() };
  } catch {
    return 'rejected';
  }
}

function expectSameOutcome(bytes: Uint8Array): void {
  expect(outcomeOf(() => decodeCbor(bytes))).toEqual(
    outcomeOf(() => decode(bytes, { rejectDuplicateMapKeys: true, allowUndefined: false })),
  );
}

const text = fc.oneof(
  fc.string({ unit: 'binary-ascii', maxLength: 80, size: 'max' }),
  fc.string({ unit: 'binary', maxLength: 20 }),
);
const values = [text, fc.maxSafeInteger(), fc.uint8Array(), fc.boolean()];
const encoded = fc.anything({ key: text, values, maxDepth: 3 }).map(encodeCbor);

test('decodes any value as the library does', () => {
  fc.assert(fc.property(encoded, expectSameOutcome), { numRuns: 300 });
});

test('treats changed and truncated bytes as the library does', () => {
  const damaged = fc.tuple(encoded, fc.nat(), fc.nat(255), fc.boolean()).map(([bytes, at, byte, isCut]) => {
    const index = at % bytes.length;
    return isCut ? bytes.subarray(0, index) : bytes.with(index, byte);
  });
  fc.assert(fc.property(damaged, expectSameOutcome), { numRuns: 1000 });
});

test('keeps apart strings that share a slot', () => {
  const strings = Array.from({ length: 20_000 }, (_, index) => String(index).padStart(5, '0'));
  expect(decodeCbor(encodeCbor([strings, strings]))).toEqual([strings, strings]);
});

test('copies byte strings out of a Buffer', () => {
  const buffer = Buffer.from(encodeCbor(Uint8Array.of(1, 2)));
  const decoded = decodeCbor(buffer);
  buffer.fill(0);
  expect(decoded).toEqual(Uint8Array.of(1, 2));
});

test.each([
  { kind: 'distinct', distinct: 100_000, bytesMax: 100 },
  { kind: 'repeated', distinct: 50, bytesMax: 24 },
])('a decoded ID takes less than $bytesMax bytes if the IDs are $kind', ({ distinct, bytesMax }) => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const usedBytes = (): number => {
    collect();
    return process.memoryUsage().heapUsed;
  };
  const ids = Array.from({ length: 100_000 }, (_, index) => String(index % distinct).padStart(25, 'x'));
  const bytes = encodeCbor(ids);
  const before = usedBytes();
  const decoded = decodeCbor(bytes);
  expect((usedBytes() - before) / ids.length).toBeLessThan(bytesMax);
  expect(decoded).toEqual(ids);
});
