import fc from 'fast-check';
import { expect, test } from 'vitest';

import { textOfBase64, toBase64 } from '../files/base64.ts';
import { variablesOf } from '../files/variables.ts';
import { parseDurationField, parseSizeField } from './unit-fields.ts';

test.each([
  ['512M', 512 * 1024 ** 2],
  ['2 GiB', 2 * 1024 ** 3],
  ['1,5g', 1.5 * 1024 ** 3],
  ['300', 300],
  ['300 o', 300],
  ['64 Mio', 64 * 1024 ** 2],
  ['M', undefined],
  ['-1', undefined],
])('%s is %s bytes', (text, bytes) => {
  expect(parseSizeField(text)).toBe(bytes);
});

test.each([
  ['30s', 30e9],
  ['1m30s', 90e9],
  ['500ms', 5e8],
  ['2', 2e9],
  ['1 h', 3600e9],
  ['1 MIN 1,5 s', 61.5e9],
  ['2d', 172_800e9],
  ['1 2s', undefined],
  ['', undefined],
  ['soon', undefined],
  ['5 apples', undefined],
])('%s is %s ns', (text, ns) => {
  expect(parseDurationField(text)).toBe(ns);
});

test('base64 round-trips at any length', () => {
  fc.assert(
    fc.property(fc.string({ maxLength: 200 }), (text) => {
      const bytes = new TextEncoder().encode(text);
      expect(toBase64(bytes)).toBe(Buffer.from(bytes).toString('base64'));
      expect(textOfBase64(toBase64(bytes))).toBe(new TextDecoder('utf-8').decode(bytes));
    }),
  );
  expect(toBase64(new Uint8Array(100_000)).length).toBe(133_336);
  expect(textOfBase64(Buffer.from([0xff, 0xfe]).toString('base64'))).toBeUndefined();
});

test('finds each variable once, with its default', () => {
  expect(variablesOf('a: ${TAG:-1.0}\nb: $TAG ${KEY:?needed} $$HOME ${X-} ${Y}')).toEqual([
    { name: 'TAG', fallback: '1.0', isRequired: false },
    { name: 'KEY', fallback: undefined, isRequired: true },
    { name: 'X', fallback: '', isRequired: false },
    { name: 'Y', fallback: undefined, isRequired: false },
  ]);
});
