import { createSecretKey } from 'node:crypto';

import { expect, test } from 'vitest';

import { tagOf } from './block-diff.ts';

test('a tag is AES-128-GMAC with a zero nonce, as in stored catalogs', () => {
  const key = createSecretKey(Buffer.alloc(16, 7));
  expect(tagOf(Buffer.alloc(4096, 1), key).toString('hex')).toBe('62b62a51e51783adbd4ee91ea107c05f');
});
