import { expect, test } from 'vitest';

import { caDigest, digestOfToken, newJoinToken, toPem } from './join-token.ts';

const bytes = (count: number): Uint8Array => new Uint8Array(count).fill(7);

test('a token contains the digest of its CA certificate', () => {
  const root = toPem('CERTIFICATE', new Uint8Array(100).fill(1));
  const token = newJoinToken(root, bytes);
  expect(token).toMatch(/^SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}$/);
  expect(digestOfToken(` ${token}\n`)).toBe(caDigest(root));
  expect(digestOfToken(token)).not.toBe(caDigest(toPem('CERTIFICATE', new Uint8Array(100))));
});

test.each(['', 'SWMTKN-1-x-y', 'SWMTKN-2-' + '0'.repeat(50) + '-' + '0'.repeat(25), 'nonsense'])(
  'rejects %j as a token',
  (text) => {
    expect(() => digestOfToken(text)).toThrow('invalid join token');
  },
);

test('PEM has lines of 64 characters and ends with a newline', () => {
  expect(toPem('X', new Uint8Array(49))).toBe(
    `-----BEGIN X-----\n${'A'.repeat(64)}\nAA==\n-----END X-----\n`,
  );
});
