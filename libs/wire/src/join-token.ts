import { SwarmError, sha256Hex, type RandomBytes } from '@skep/kernel';

/** swarmkit's format: version, SHA-256 of the CA certificate, and secret. The last two are zero-padded base 36. */
const TOKEN_PATTERN = /^SWMTKN-1-([0-9a-z]{50})-([0-9a-z]{25})$/;
const DIGEST_LENGTH = 50;
const SECRET_LENGTH = 25;
const SECRET_BYTES = 16;

/** Encodes DER in the canonical PEM form that digests use: 64 columns and a trailing newline. */
export function toPem(label: string, der: Uint8Array): string {
  const lines =
    Buffer.from(der)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

/** Returns the SHA-256 of a CA certificate, in hexadecimal. */
export function caDigest(caPem: string): string {
  return sha256Hex(new TextEncoder().encode(caPem));
}

export function newJoinToken(caPem: string, randomBytes: RandomBytes): string {
  const base36 = (hex: string, length: number): string =>
    BigInt(`0x${hex}`).toString(36).padStart(length, '0');
  const secret = Buffer.from(randomBytes(SECRET_BYTES)).toString('hex');
  return `SWMTKN-1-${base36(caDigest(caPem), DIGEST_LENGTH)}-${base36(secret, SECRET_LENGTH)}`;
}

/**
 * Returns the CA digest of a join token, in the form of {@link caDigest}.
 * @throws SwarmError `invalid_argument`, with swarmkit's message, if the token is malformed.
 */
export function digestOfToken(token: string): string {
  const digest = TOKEN_PATTERN.exec(token.trim())?.[1];
  if (digest === undefined) {
    throw new SwarmError('invalid_argument', 'invalid join token');
  }
  let value = 0n;
  for (const digit of digest) {
    value = value * 36n + BigInt(Number.parseInt(digit, 36));
  }
  return value.toString(16).padStart(64, '0');
}
