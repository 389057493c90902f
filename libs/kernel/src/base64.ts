import { SwarmError } from './errors.ts';

const BASE_64 = /^(?:[A-Za-z0-9+/_-]{4})*(?:[A-Za-z0-9+/_-]{2}(?:==)?|[A-Za-z0-9+/_-]{3}=?)?$/;

/** Accepts the standard and the URL-safe alphabet, with or without padding. */
export function isBase64(text: string): boolean {
  return BASE_64.test(text);
}

/**
 * Decodes standard or URL-safe base64, with or without padding.
 * @throws SwarmError `invalid_argument` that names `field`.
 */
export function decodeBase64(text: string, field: string): Uint8Array {
  if (!isBase64(text)) {
    throw new SwarmError('invalid_argument', `${field} is not valid base64`);
  }
  const binary = atob(text.replaceAll('-', '+').replaceAll('_', '/'));
  return new Uint8Array(binary.length).map((_, index) => binary.charCodeAt(index));
}

/** Encodes bytes as standard base64 with padding. */
export function encodeBase64(bytes: Uint8Array): string {
  return btoa(bytes.reduce((binary, byte) => binary + String.fromCharCode(byte), ''));
}
