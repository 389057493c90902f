import { z } from 'zod';

const Base64Url = z.base64url().min(1).max(12_000);

/** The fields of `PublicKeyCredential.toJSON()` that the manager reads. Browsers add others. */
const credentialShape = {
  id: Base64Url.max(1400),
  rawId: Base64Url.max(1400),
  type: z.literal('public-key'),
};

export const PasskeyAssertion = z.object({
  ...credentialShape,
  response: z.object({ clientDataJSON: Base64Url, authenticatorData: Base64Url, signature: Base64Url }),
});
export type PasskeyAssertion = z.infer<typeof PasskeyAssertion>;

export const PasskeyAttestation = z.object({
  ...credentialShape,
  response: z.object({
    clientDataJSON: Base64Url,
    attestationObject: Base64Url,
    transports: z.array(z.string().max(20)).max(10).default([]),
  }),
});
export type PasskeyAttestation = z.infer<typeof PasskeyAttestation>;

export const OneTimeCode = z.string().min(1).max(64);

/** A password, and for a user with a second factor either `code` or `passkey`. */
export const authenticationShape = {
  password: z.string().min(1).max(1024),
  /** A TOTP code or a recovery code. */
  code: OneTimeCode.optional(),
  /** The response to a passkey challenge. */
  passkey: PasskeyAssertion.optional(),
};

/** `details.secondFactor` of the error that follows a correct password, if the password is not enough. */
export const SecondFactorPrompt = z.object({
  /** `verify`: repeat the request with a factor. `enroll`: the user must add one first. */
  step: z.enum(['verify', 'enroll']),
  username: z.string(),
  hasTotp: z.boolean(),
  /** The origins at which the user has a passkey. */
  passkeyOrigins: z.array(z.string()),
});
export type SecondFactorPrompt = z.infer<typeof SecondFactorPrompt>;
