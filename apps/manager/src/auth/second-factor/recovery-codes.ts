import type { RandomBytes } from '@skep/kernel';

import { sha256Of } from '../../access/credential.ts';

const COUNT = 10;
/** Crockford's base32, which has no i, l, o or u. */
const ALPHABET = '0123456789abcdefghjkmnpqrstvwxyz';
/** 80 bits, which is too much to recover from a digest. */
const LENGTH = 16;

/** Returns codes such as `7k2m-9xqe-04tb-hw3c`, and their digests. */
export function createRecoveryCodes(
  userId: string,
  randomBytes: RandomBytes,
): { readonly codes: string[]; readonly sha256s: string[] } {
  const codes = Array.from({ length: COUNT }, () =>
    Array.from(randomBytes(LENGTH), (byte) => ALPHABET.charAt(byte % ALPHABET.length))
      .join('')
      .replace(/.{4}(?!$)/g, '$&-'),
  );
  return { codes, sha256s: codes.map((code) => recoveryCodeSha256(userId, code)) };
}

/** Returns the digest of a code. It ignores case, spaces, hyphens and the letters that look like 0 and 1. */
export function recoveryCodeSha256(userId: string, code: string): string {
  const normalized = code.toLowerCase().replace(/[\s-]/g, '').replaceAll('o', '0').replace(/[il]/g, '1');
  return sha256Of(`${userId}\n${normalized}`);
}
