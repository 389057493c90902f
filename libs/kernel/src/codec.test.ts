import { expect, test } from 'vitest';

import { encodeCbor } from './codec.ts';

/** Stored digests and the audit chain depend on these bytes, so an update of the library must not change them. */
test.each<[unknown, string]>([
  [{ b: 1, aa: 2, a: 3, gone: undefined }, 'a361610361620162616102'],
  [{ é: 1, zz: 2, z: 3 }, 'a3617a03627a7a0262c3a901'],
  [JSON.parse('{"constructor":null,"__proto__":1}'), 'a2695f5f70726f746f5f5f016b636f6e7374727563746f72f6'],
  [[0, 23, 24, 255, 256, 65_535, 65_536], '870017181818ff19010019ffff1a00010000'],
  [[2 ** 32, 2 ** 53 - 1, -1, -25, -0], '851b00000001000000001b001fffffffffffff20381800'],
  [[1.5, 0.1, 2 ** 53], '83f93e00fb3fb999999999999afa5a000000'],
  [['', 'é', '\ud800', null, true, false], '866062c3a963efbfbdf6f5f4'],
  [Buffer.from([1, 2]), '420102'],
])('encodes %j as %s', (value, hex) => {
  expect(Buffer.from(encodeCbor(value)).toString('hex')).toBe(hex);
});

test.each([1, 200, 1000])('the encoding of %i characters shares its memory with nothing else', (length) => {
  const bytes = encodeCbor('x'.repeat(length));
  expect([bytes.constructor, bytes.buffer.byteLength]).toEqual([Uint8Array, bytes.length]);
});

test('rejects a circular value', () => {
  const circular: unknown[] = [];
  circular.push({ circular });
  expect(() => encodeCbor(circular)).toThrow('circular');
});
