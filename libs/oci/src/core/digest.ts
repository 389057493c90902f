import { fail, ok, type Result } from '@skep/kernel';

/** A content address such as `sha256:2c26b4...`. */
export type Digest = string;

/** The supported algorithms and their lengths in hex digits (OCI image spec, descriptor). */
const HEX_DIGITS: Readonly<Record<string, number>> = { sha256: 64, sha512: 128 };

const DIGEST_PATTERN = /^([a-z0-9]+):([0-9a-f]+)$/;

export interface DigestParts {
  readonly algorithm: 'sha256' | 'sha512';
  readonly hex: string;
}

/** Validates and splits a digest. Supports sha256 and sha512 with lower-case hex digits. */
export function parseDigest(text: string): Result<DigestParts> {
  const match = DIGEST_PATTERN.exec(text);
  const algorithm = match?.[1];
  const hex = match?.[2];
  if (hex === undefined || (algorithm !== 'sha256' && algorithm !== 'sha512')) {
    return fail('invalid_argument', `invalid digest "${text}"; use the format sha256:<64 hex digits>`);
  }
  if (hex.length !== HEX_DIGITS[algorithm]) {
    return fail(
      'invalid_argument',
      `digest "${text}" has an invalid length (${String(hex.length)} hex digits)`,
    );
  }
  return ok({ algorithm, hex });
}

/** Whether `text` is a digest that {@link parseDigest} accepts. */
export function isDigest(text: string): text is Digest {
  return parseDigest(text).ok;
}

/** Returns the first 12 hex digits, the short form that Docker displays. */
export function shortDigest(digest: Digest): string {
  return digest.slice(digest.indexOf(':') + 1).slice(0, 12);
}
