import { useTranslations } from 'use-intl';

import type { PasskeyAssertion, PasskeyAttestation } from '@skep/contract';

import { call } from '../../../api/call.ts';

/** Returns why this page cannot use passkeys. A certificate error shows only when the browser rejects a request. */
function passkeyObstacle(): 'ipAddress' | 'insecure' | 'unsupported' | undefined {
  if (/^(\[.*\]|[\d.]+)$/.test(window.location.hostname)) {
    return 'ipAddress';
  }
  if (!window.isSecureContext) {
    return 'insecure';
  }
  return 'PublicKeyCredential' in window && 'parseCreationOptionsFromJSON' in PublicKeyCredential
    ? undefined
    : 'unsupported';
}

/** Returns a message if this page cannot use passkeys, otherwise undefined. */
export function usePasskeyBlocked(): string | undefined {
  const t = useTranslations('secondFactor');
  const obstacle = passkeyObstacle();
  return obstacle === undefined ? undefined : t(`obstacles.${obstacle}`);
}

function toJson(credential: Credential | null): unknown {
  if (!(credential instanceof PublicKeyCredential)) {
    throw new DOMException('no credential', 'NotAllowedError');
  }
  return credential.toJSON();
}

export async function createPasskey(options: unknown): Promise<PasskeyAttestation> {
  const publicKey = PublicKeyCredential.parseCreationOptionsFromJSON(
    options as PublicKeyCredentialCreationOptionsJSON,
  );
  return toJson(await navigator.credentials.create({ publicKey })) as PasskeyAttestation;
}

/** Requests a challenge, and has the user sign it. */
export async function signChallenge(username: string, password: string): Promise<PasskeyAssertion> {
  const body = { username, password, origin: window.location.origin };
  const { options }: { options: unknown } = await call('createPasskeyChallenge', { body });
  const publicKey = PublicKeyCredential.parseRequestOptionsFromJSON(
    options as PublicKeyCredentialRequestOptionsJSON,
  );
  return toJson(await navigator.credentials.get({ publicKey })) as PasskeyAssertion;
}
