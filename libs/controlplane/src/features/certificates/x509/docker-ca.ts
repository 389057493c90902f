import 'reflect-metadata';

import { createPublicKey, type KeyObject } from 'node:crypto';
import { isIP } from 'node:net';

import { ExtendedKeyUsage } from '@peculiar/x509';

import { SwarmError } from '@skep/kernel';

import { createRootCa, type RootCa } from '../../../cluster/ca/authority.ts';
import { issueLeaf } from './internal-ca.ts';

/** swarmd requests a new server certificate every day. */
const SERVER_VALID_MS = 30 * 86_400_000;

/** Creates the CA of the Docker API listener and its clients. */
export function createDockerCa(clusterId: string, nowMs: number): Promise<RootCa> {
  return createRootCa(nowMs, `Skep Docker API CA ${clusterId.slice(0, 12)}`);
}

interface KeyRequest {
  readonly publicKeyPem: string;
  readonly name: string;
  readonly nowMs: number;
}

/** Issues a certificate that is valid only for server authentication. */
export function issueDockerServer(
  root: RootCa,
  { publicKeyPem, name, nowMs, hosts }: KeyRequest & { readonly hosts: readonly string[] },
): Promise<string> {
  return issueLeaf(root, {
    publicKey: parsePublicKey(publicKeyPem),
    name,
    nowMs,
    expiresAtMs: nowMs + SERVER_VALID_MS,
    usage: ExtendedKeyUsage.serverAuth,
    altNames: hosts.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value })),
  });
}

/**
 * Issues a certificate that is valid only for client authentication. Its subject is informational: managers look the
 * certificate up by its digest.
 * @throws SwarmError `invalid_argument` for an unsupported key.
 */
export function issueDockerClient(
  root: RootCa,
  { publicKeyPem, role, ...rest }: KeyRequest & { readonly role: string; readonly expiresAtMs: number },
): Promise<string> {
  const usage = ExtendedKeyUsage.clientAuth;
  return issueLeaf(root, {
    ...rest,
    publicKey: parsePublicKey(publicKeyPem),
    unit: role,
    usage,
    altNames: [],
  });
}

function parsePublicKey(pem: string): KeyObject {
  const key = pem.trimStart().startsWith('-----BEGIN PUBLIC KEY-----') ? tryParse(pem) : undefined;
  const { namedCurve = '', modulusLength: bits = 0 } = key?.asymmetricKeyDetails ?? {};
  const isRsa = key?.asymmetricKeyType === 'rsa' && bits >= 2048 && bits <= 8192;
  if (key === undefined || !(isRsa || ['prime256v1', 'secp384r1'].includes(namedCurve))) {
    const message = 'must be a PEM public key: ECDSA on P-256 or P-384, or RSA of 2048 to 8192 bits';
    throw new SwarmError('invalid_argument', `publicKeyPem ${message}`, {
      fields: [{ path: 'publicKeyPem', code: 'invalid_format', message }],
    });
  }
  return key;
}

function tryParse(pem: string): KeyObject | undefined {
  try {
    return createPublicKey(pem);
  } catch {
    return undefined;
  }
}
