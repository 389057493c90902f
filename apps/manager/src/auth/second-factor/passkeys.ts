import { isIP } from 'node:net';

import type { PasskeyAssertion, PasskeyAttestation } from '@skep/contract';
import { SwarmError, errorMessage, stringAt, tryParseJson } from '@skep/kernel';
import type { User } from '@skep/model';
import type { PasskeyFactor } from '@skep/model/second-factor';
import { passkeysOf } from '@skep/orchestrator/admin/access/second-factor';
import { invalidField } from '@skep/orchestrator/core/commands/env';

/** EdDSA, ES256 and RS256. */
const ALGORITHMS = [-8, -7, -257];
const TIMEOUT_MS = 300_000;

/** A challenge in base64url, and the origin that must sign it. */
export interface Ceremony {
  readonly challenge: string;
  readonly origin: string;
}

type Credential = Pick<PasskeyFactor, 'credentialId' | 'publicKey' | 'counter' | 'transports'>;

/** The library takes about 20 MB of memory, so only a cluster with passkeys loads it. */
const library = () => import('@simplewebauthn/server');

/** Returns the relying party ID of an origin. @throws SwarmError `invalid_argument` if it cannot have passkeys. */
export function relyingPartyOf(origin: string): string {
  const url = URL.parse(origin);
  if (url?.origin !== origin) {
    throw invalidField(
      'origin',
      'origin must be the address of the console, such as https://skep.example.com',
    );
  }
  const isSecure = url.protocol === 'https:' || url.hostname === 'localhost';
  if (!isSecure || isIP(url.hostname.replace(/^\[|\]$/g, '')) !== 0) {
    throw invalidField(
      'origin',
      `passkeys require HTTPS and a host name, and ${origin} lacks one of them; give the console a domain, or use TOTP`,
    );
  }
  return url.hostname;
}

function descriptorsOf(user: User, origin: string): { id: string; transports: string[] }[] {
  return passkeysOf(user)
    .filter((passkey) => passkey.origin === origin)
    .map(({ credentialId, transports }) => ({ id: credentialId, transports }));
}

const decode = (text: string): Uint8Array<ArrayBuffer> => Uint8Array.from(Buffer.from(text, 'base64url'));

/** Returns the options of `navigator.credentials.create`. The password is the first factor, so a PIN is optional. */
export async function creationOptions(user: User, ceremony: Ceremony): Promise<Record<string, unknown>> {
  const { generateRegistrationOptions } = await library();
  const options = await generateRegistrationOptions({
    rpName: 'Skep',
    rpID: relyingPartyOf(ceremony.origin),
    userName: user.name,
    userDisplayName: user.name,
    userID: new TextEncoder().encode(user.id),
    challenge: decode(ceremony.challenge),
    timeout: TIMEOUT_MS,
    attestationType: 'none',
    excludeCredentials: descriptorsOf(user, ceremony.origin),
    authenticatorSelection: { residentKey: 'preferred', userVerification: 'preferred' },
    supportedAlgorithmIDs: ALGORITHMS,
  });
  return { ...options };
}

/** Returns the options of `navigator.credentials.get`. @throws SwarmError `failed_precondition` without a passkey. */
export async function requestOptions(user: User, ceremony: Ceremony): Promise<Record<string, unknown>> {
  const rpID = relyingPartyOf(ceremony.origin);
  const allowCredentials = descriptorsOf(user, ceremony.origin);
  if (allowCredentials.length === 0) {
    throw new SwarmError('failed_precondition', `user ${user.name} has no passkey for ${ceremony.origin}`);
  }
  const { generateAuthenticationOptions } = await library();
  const options = await generateAuthenticationOptions({
    rpID,
    allowCredentials,
    challenge: decode(ceremony.challenge),
    timeout: TIMEOUT_MS,
    userVerification: 'preferred',
  });
  return { ...options };
}

/** Verifies a new passkey. @throws SwarmError `invalid_argument`. */
export async function verifyAttestation(
  passkey: PasskeyAttestation,
  ceremony: Ceremony,
): Promise<Credential> {
  const { verifyRegistrationResponse } = await library();
  const { decodeAttestationObject } = await import('@simplewebauthn/server/helpers');
  try {
    // To check a certificate chain, the library would download revocation lists from URLs that the client chooses.
    const attestation = decodeAttestationObject(decode(passkey.response.attestationObject));
    const format = attestation.get('fmt');
    if (format !== 'none' && (format !== 'packed' || attestation.get('attStmt').get('x5c') !== undefined)) {
      throw new Error('it has an attestation certificate, which was not requested');
    }
    const { registrationInfo } = await verifyRegistrationResponse({
      response: { ...passkey, clientExtensionResults: {} },
      expectedChallenge: ceremony.challenge,
      expectedOrigin: ceremony.origin,
      expectedRPID: relyingPartyOf(ceremony.origin),
      requireUserVerification: false,
      supportedAlgorithmIDs: ALGORITHMS,
    });
    if (registrationInfo === undefined) {
      throw new Error('its signature is wrong');
    }
    const { id, publicKey, counter } = registrationInfo.credential;
    const { transports } = passkey.response;
    return { credentialId: id, publicKey: Buffer.from(publicKey).toString('base64url'), counter, transports };
  } catch (error: unknown) {
    // The library's messages quote the challenge, which is the ticket.
    const reason = errorMessage(error).replaceAll(ceremony.challenge, '...').slice(0, 200);
    throw invalidField('passkey', `the passkey is invalid: ${reason}`);
  }
}

/** Returns the challenge that an assertion claims to sign. */
export function challengeOf({ response }: PasskeyAssertion): string {
  return (
    stringAt(tryParseJson(Buffer.from(response.clientDataJSON, 'base64url').toString()), 'challenge') ?? ''
  );
}

/** Returns the passkey with its new signature counter, or undefined if the assertion is invalid. */
export async function verifyAssertion(
  assertion: PasskeyAssertion,
  passkey: PasskeyFactor,
): Promise<PasskeyFactor | undefined> {
  const { verifyAuthenticationResponse } = await library();
  const result = await verifyAuthenticationResponse({
    response: { ...assertion, clientExtensionResults: {} },
    // The caller has checked that it is a valid ticket.
    expectedChallenge: challengeOf(assertion),
    expectedOrigin: passkey.origin,
    expectedRPID: relyingPartyOf(passkey.origin),
    credential: { id: passkey.credentialId, publicKey: decode(passkey.publicKey), counter: passkey.counter },
    requireUserVerification: false,
  }).catch(() => undefined);
  return result?.verified === true
    ? { ...passkey, counter: result.authenticationInfo.newCounter }
    : undefined;
}
