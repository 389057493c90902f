import { sha256 } from '@noble/hashes/sha2.js';

/** Encodes bytes as lowercase hexadecimal. */
export function toHex(bytes: Uint8Array): string {
  // Repeated concatenation would give a chain of strings, which takes ten times the memory.
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/**
 * Returns the SHA-256 (FIPS 180-4) of `bytes` in hexadecimal. Synchronous and pure, for state digests and content
 * addressing.
 */
export function sha256Hex(bytes: Uint8Array): string {
  return toHex(sha256(bytes));
}
