import fc from 'fast-check';
import { expect, test } from 'vitest';

import { decodeFileName, encodeFileName } from './file-name.ts';

test('arbitrary bytes round-trip inside a UTF-8 path', () => {
  fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      const path = encodeFileName(`é💾/${decodeFileName(bytes)}`);
      expect([...path]).toEqual([...new TextEncoder().encode('é💾/'), ...bytes]);
    }),
  );
});
