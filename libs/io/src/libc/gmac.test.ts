import { createCipheriv, randomBytes } from 'node:crypto';

import { expect, test } from 'vitest';

import { GmacHasher } from './gmac.ts';

test('computes the tags of node:crypto, which nodes of version 0.3.0 use', () => {
  const key = randomBytes(16);
  const hasher = new GmacHasher(key);
  for (const length of [1, 0, 15, 16, 17, 4096, 65_536, 3]) {
    const bytes = randomBytes(length + 5).subarray(5);
    const cipher = createCipheriv('aes-128-gcm', key, Buffer.alloc(12)).setAAD(bytes);
    cipher.final();
    expect(hasher.tag(bytes)).toEqual(cipher.getAuthTag());
  }
  hasher.close();
  hasher.close();
  expect(() => hasher.tag(key)).toThrow('cannot compute');
  expect(() => new GmacHasher(key.subarray(1))).toThrow('16 bytes');
});
