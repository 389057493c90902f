import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto';

/** Returns a new P-256 key in PKCS #8 PEM. */
export function createKey(): string {
  return generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    publicKeyEncoding: { format: 'pem', type: 'spki' },
    privateKeyEncoding: { format: 'pem', type: 'pkcs8' },
  }).privateKey;
}

/** Returns the JWK thumbprint of an EC key. RFC 7638 prescribes the members and their order. */
export function thumbprintOf(keyPem: string): string {
  const { crv, kty, x, y } = createPublicKey(keyPem).export({ format: 'jwk' });
  return createHash('sha256').update(JSON.stringify({ crv, kty, x, y })).digest('base64url');
}
