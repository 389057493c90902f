import { expect, test } from 'vitest';

import { partsOf, splitPem } from './pem.ts';

const block = (label: string, body: string): string =>
  `-----BEGIN ${label}-----\n${body}\n-----END ${label}-----\n`;
const [LEAF, ISSUER, KEY] = [
  block('CERTIFICATE', 'a'),
  block('CERTIFICATE', 'b'),
  block('EC PRIVATE KEY', 'k'),
];

test('splits a combined file, keeps the order of the chain and drops other text', () => {
  const text = `Bag Attributes\n${LEAF}${block('EC PARAMETERS', 'p')}${KEY}${ISSUER}${block('CERTIFICATE REQUEST', 'r')}`;
  expect(splitPem(text)).toEqual({ chainPem: LEAF + ISSUER, keyPem: KEY });
  expect(splitPem('-----BEGIN CERTIFICATE-----\ntruncated')).toEqual({ chainPem: '', keyPem: '' });
});

test('a key that was pasted with the chain is never sent as part of the chain', () => {
  expect(partsOf({ chainPem: LEAF + KEY, keyPem: '' })).toEqual({ chainPem: LEAF, keyPem: KEY });
  expect(partsOf({ chainPem: KEY, keyPem: LEAF })).toEqual({ chainPem: LEAF, keyPem: KEY });
});
