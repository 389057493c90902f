import type { RandomBytes } from '@skep/kernel';

/** The parameters that every authenticator app supports. */
const PARAMETERS = { algorithm: 'SHA1', digits: 6, period: 30 };
/** The length that RFC 4226 recommends. */
const SECRET_BYTES = 20;

/** Returns the digits of a TOTP code, or undefined for other text. Apps show a code as `123 456`. */
export function parseTotpCode(text: string): string | undefined {
  const digits = text.replace(/\s/g, '');
  return /^\d{6}$/.test(digits) ? digits : undefined;
}

/** Returns a secret in base32, and its `otpauth:` URI. */
export async function createTotpSecret(
  account: string,
  randomBytes: RandomBytes,
): Promise<{ readonly secret: string; readonly uri: string }> {
  const { Secret, TOTP } = await import('otpauth');
  const secret = new Secret({ buffer: Uint8Array.from(randomBytes(SECRET_BYTES)).buffer });
  // In the URI, a colon separates the issuer from the account.
  const label = account.replaceAll(':', '-');
  return {
    secret: secret.base32,
    uri: new TOTP({ ...PARAMETERS, issuer: 'Skep', label, secret }).toString(),
  };
}

/** Returns the time step of a valid code. The previous and the next step are valid too. */
export type TotpMatcher = (secret: string, code: string, nowMs: number) => number | undefined;

/** Loads the library. The matcher is synchronous, so that it can run in a transaction. */
export async function loadTotpMatcher(): Promise<TotpMatcher> {
  const { TOTP } = await import('otpauth');
  return (secret, token, timestamp) => {
    const totp = new TOTP({ ...PARAMETERS, secret });
    const delta = totp.validate({ token, timestamp, window: 1 });
    return delta === null ? undefined : totp.counter({ timestamp }) + delta;
  };
}
