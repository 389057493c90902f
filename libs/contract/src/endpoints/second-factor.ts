import { z } from 'zod';

import { endpoint } from '../schemas/endpoint.ts';
import { Ref, Removed, changed } from '../schemas/query.ts';
import { OneTimeCode, PasskeyAttestation, authenticationShape } from '../schemas/second-factor.ts';
import { MeView, UserView } from '../schemas/views.ts';

const FactorType = z.enum(['totp', 'passkey']);
const Username = z.string().min(1).max(64);
/** The origin of the console in the browser: `https://skep.example.com`. */
const Origin = z.string().min(1).max(300);
/** Options of the WebAuthn API, in their JSON form. */
const WebAuthnOptions = z.record(z.string(), z.unknown());

const FactorView = z.strictObject({
  id: z.string(),
  type: FactorType,
  /** Passkeys have a name and an origin. */
  name: z.string().optional(),
  origin: z.string().optional(),
  createdAtMs: z.int(),
  lastUsedAtMs: z.int().optional(),
});

const Confirmation = z.strictObject({
  ticket: z.string().min(1).max(1000),
  /** For TOTP: the current code of the new secret. */
  code: OneTimeCode.optional(),
  /** For a passkey: the new credential, and a name for it. */
  passkey: PasskeyAttestation.optional(),
  name: z
    .string()
    .trim()
    .min(1)
    .max(64)
    .regex(/^\P{Cc}*$/u, 'must not contain control characters')
    .optional(),
});

/** Returned only once. The cluster stores only their digests. */
const RecoveryCodes = z.array(z.string());

const PASSWORD = 'correct horse battery';

export const secondFactorEndpoints = {
  createPasskeyChallenge: endpoint({
    method: 'POST',
    path: '/session/passkey-challenge',
    tag: 'session',
    summary: 'Create a single-use challenge for the passkeys of a user',
    access: 'public',
    scope: 'account',
    status: 201,
    body: z.strictObject({ username: Username, password: authenticationShape.password, origin: Origin }),
    response: z.object({ options: WebAuthnOptions }),
    example: { username: 'ada', password: PASSWORD, origin: 'https://skep.example.com' },
  }),
  startEnrollment: endpoint({
    method: 'POST',
    path: '/session/enrollment',
    tag: 'session',
    summary:
      'Start to add a second factor. Requires the password, and an existing factor if the user has one',
    access: 'public',
    scope: 'account',
    status: 201,
    body: z.strictObject({
      username: Username,
      ...authenticationShape,
      type: FactorType,
      /** Required for a passkey. */
      origin: Origin.optional(),
    }),
    response: z.object({
      /** Confirms the enrollment once, within 10 minutes. */
      ticket: z.string(),
      /** The new secret in base32, and as an `otpauth:` URI. No later response contains it. */
      totp: z.object({ secret: z.string(), uri: z.string() }).optional(),
      passkeyOptions: WebAuthnOptions.optional(),
    }),
    example: { username: 'ada', password: PASSWORD, type: 'totp' },
  }),
  completeEnrollment: endpoint({
    method: 'POST',
    path: '/session/enrollment/complete',
    tag: 'session',
    summary: 'Confirm a new second factor, and sign in. The first factor returns the recovery codes',
    access: 'public',
    scope: 'account',
    status: 201,
    body: Confirmation,
    response: z.object({ ...MeView.shape, recoveryCodes: RecoveryCodes.optional() }),
    example: { ticket: '...', code: '123456' },
  }),
  listSecondFactors: endpoint({
    method: 'GET',
    path: '/me/second-factors',
    tag: 'session',
    summary: 'List your second factors',
    access: 'signed-in',
    scope: 'account',
    response: z.object({
      factors: z.array(FactorView),
      recoveryCodesLeft: z.int(),
      /** Whether the cluster requires you to have one. */
      isRequired: z.boolean(),
    }),
  }),
  createSecondFactor: endpoint({
    method: 'POST',
    path: '/me/second-factors',
    tag: 'session',
    summary:
      'Confirm a new second factor. The first one returns the recovery codes, and revokes your other sessions',
    access: 'signed-in',
    scope: 'account',
    status: 201,
    body: Confirmation,
    response: z.object({ rev: z.int(), recoveryCodes: RecoveryCodes.optional() }),
    example: { ticket: '...', code: '123456' },
  }),
  removeSecondFactor: endpoint({
    method: 'POST',
    path: '/me/second-factors/:factor/remove',
    tag: 'session',
    summary: 'Remove one of your second factors. Requires your password and a factor',
    access: 'signed-in',
    scope: 'account',
    params: z.strictObject({ factor: Ref }),
    body: z.strictObject(authenticationShape),
    response: Removed,
    example: { password: PASSWORD, code: '123456' },
  }),
  createRecoveryCodes: endpoint({
    method: 'POST',
    path: '/me/recovery-codes',
    tag: 'session',
    summary: 'Replace your recovery codes. Requires your password and a factor',
    access: 'signed-in',
    scope: 'account',
    status: 201,
    body: z.strictObject(authenticationShape),
    response: z.object({ rev: z.int(), recoveryCodes: RecoveryCodes }),
    example: { password: PASSWORD, code: '123456' },
  }),
  resetSecondFactor: endpoint({
    method: 'DELETE',
    path: '/users/:user/second-factors',
    tag: 'access',
    summary:
      'Remove the second factors and recovery codes of another user, and revoke their sessions and CLI logins',
    access: 'user.write',
    scope: 'cluster',
    params: z.strictObject({ user: Ref }),
    response: changed(UserView),
  }),
};
