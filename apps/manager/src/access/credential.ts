import { hash, timingSafeEqual } from 'node:crypto';

import type { RandomBytes } from '@skep/kernel';

/** A secret issued to a client. Only its digest is stored. */
export interface Credential {
  readonly text: string;
  readonly sha256: string;
}

/**
 * Returns `<prefix>` followed by 32 random bytes in base64url. With 256 bits of entropy, an unsalted SHA-256 is safe to
 * store.
 */
export function newCredential(prefix: string, randomBytes: RandomBytes): Credential {
  const text = prefix + Buffer.from(randomBytes(32)).toString('base64url');
  return { text, sha256: sha256Of(text) };
}

export function sha256Of(text: string): string {
  return hash('sha256', text);
}

/** Compares in constant time. Both values are hashed first, so that their lengths may differ. */
export function isSameSecret(a: string | Uint8Array, b: string | Uint8Array): boolean {
  return timingSafeEqual(hash('sha256', a, 'buffer'), hash('sha256', b, 'buffer'));
}

/** Distinguishes the stored digest of a client certificate from that of a bearer token, which is only hexadecimal. */
export const CERTIFICATE_DIGEST_PREFIX = 'x509:';
