import { expect, test } from 'vitest';

import { isSameData, textOfBase64, toBase64 } from './base64.ts';

const bytesOf = (text: string) => new TextEncoder().encode(text);

test.each(['', 'a', 'ab', 'abc', 'é\n'])('round-trips %j', (text) => {
  expect(textOfBase64(toBase64(bytesOf(text)))).toBe(text);
  expect(isSameData(bytesOf(text), toBase64(bytesOf(text)))).toBe(true);
});

test.each([
  ['abc', 'abd'],
  ['abc', 'abc\n'],
  ['', 'a'],
])('%j differs from %j', (text, other) => {
  expect(isSameData(bytesOf(text), toBase64(bytesOf(other)))).toBe(false);
});

test('returns undefined for invalid UTF-8', () => {
  expect(textOfBase64(toBase64(Uint8Array.of(0xff, 0xfe)))).toBeUndefined();
});
