import { z } from 'zod';

/** The local users who must have a second factor. */
export const SecondFactorPolicy = z.enum(['off', 'admins', 'all']);
export type SecondFactorPolicy = z.infer<typeof SecondFactorPolicy>;

const factorShape = {
  id: z.string(),
  createdAtMs: z.int(),
  lastUsedAtMs: z.int().optional(),
};

/** An authenticator app (RFC 6238). */
export const TotpFactor = z.strictObject({
  ...factorShape,
  type: z.literal('totp'),
  encryptedSecret: z.string(),
  /** The time step of the last accepted code. Only later steps are accepted, so a code works once. */
  lastStep: z.int(),
});
export type TotpFactor = z.infer<typeof TotpFactor>;

/** A WebAuthn credential. Binary values are in base64url. */
export const PasskeyFactor = z.strictObject({
  ...factorShape,
  type: z.literal('passkey'),
  name: z.string(),
  /** The only origin that can use it. Another port of the same host may belong to a service. */
  origin: z.string(),
  credentialId: z.string(),
  publicKey: z.string(),
  counter: z.int(),
  transports: z.array(z.string()),
});
export type PasskeyFactor = z.infer<typeof PasskeyFactor>;

export type Factor = TotpFactor | PasskeyFactor;

/** The second factors of a user. It exists only while the user has at least one. */
export const SecondFactorState = z.strictObject({
  factors: z.array(z.discriminatedUnion('type', [TotpFactor, PasskeyFactor])),
  /** The digests of the unused recovery codes. */
  recoveryCodeSha256s: z.array(z.string()),
  /** The wrong TOTP codes since the last accepted factor. They are replicated, so a failover does not end the backoff. */
  failures: z.strictObject({ count: z.int(), lastAtMs: z.int() }).optional(),
});
export type SecondFactorState = z.infer<typeof SecondFactorState>;
