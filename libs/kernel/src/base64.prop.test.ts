import fc from 'fast-check';
import { expect, test } from 'vitest';

import { decodeBase64, encodeBase64 } from './base64.ts';

test('base64 matches Buffer in both alphabets', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      const standard = Buffer.from(bytes).toString('base64');
      expect(encodeBase64(bytes)).toBe(standard);
      expect([...decodeBase64(standard, 'x')]).toEqual([...bytes]);
      expect([...decodeBase64(Buffer.from(bytes).toString('base64url'), 'x')]).toEqual([...bytes]);
    }),
  );
});

test.each(['a', 'ab=c', '====', 'a b', 'ab$d'])('rejects "%s" as base64', (text) => {
  expect(() => decodeBase64(text, 'Data')).toThrow('Data is not valid base64');
});
