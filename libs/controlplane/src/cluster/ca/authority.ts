import 'reflect-metadata';

import {
  createPrivateKey,
  createPublicKey,
  randomBytes,
  webcrypto,
  X509Certificate as NodeCertificate,
  timingSafeEqual,
} from 'node:crypto';

import {
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  Pkcs10CertificateRequest,
  Pkcs10CertificateRequestGenerator,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
  type JsonGeneralName,
  type Pkcs10CertificateRequestCreateParams,
} from '@peculiar/x509';

import { SwarmError, errorMessage, isFromFuture, sha256Hex } from '@skep/kernel';
import { CERTIFICATE_BACKDATE_MS, type Node, type NodeRole } from '@skep/model';
import { toPem } from '@skep/wire';

const KEY_ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256' } as const;
export const SIGNING = { name: 'ECDSA', hash: 'SHA-256' } as const;
const RSA_SIGNING = { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' } as const;
const ROOT_VALID_MS = 20 * 365 * 86_400_000;
/** Before the first release. Roots are valid from then, because a root with the date of a wrong clock cannot be repaired. */
const ROOT_START_MS = Date.UTC(2025, 0, 1);
/** The maximum random reduction of the validity period, so that nodes do not all renew at once. */
const EXPIRY_JITTER = 0.05;

/** The organizational unit (OU) of each role, as in Docker Swarm. */
export const ROLE_UNITS = { manager: 'swarm-manager', worker: 'swarm-worker' } as const;

/** A root certificate with its key, both PEM. The key may be empty if an external CA signs. */
export interface RootCa {
  readonly certificatePem: string;
  readonly keyPem: string;
  readonly externalUrls?: string[] | undefined;
}

interface NodeCertificateOptions {
  readonly nodeId: string;
  readonly role: NodeRole;
  readonly clusterId: string;
  readonly nowMs: number;
  readonly validMs: number;
  /** Additional SANs for a manager's HTTPS port. Ignored for a worker. */
  readonly hosts: readonly string[];
}

export interface NodeCertificateRequest extends NodeCertificateOptions {
  readonly csrPem: string;
}

export interface IssuedCertificate {
  readonly certificatePem: string;
  readonly issuedAtMs: number;
  readonly expiresAtMs: number;
  /** `sha256:<hex>` of the DER form. */
  readonly fingerprint: string;
}

export interface CertificateIdentity {
  readonly nodeId: string;
  readonly role: NodeRole;
  readonly clusterId: string;
  readonly expiresAtMs: number;
}

async function exportPrivateKey(key: webcrypto.CryptoKey): Promise<string> {
  return toPem('PRIVATE KEY', new Uint8Array(await webcrypto.subtle.exportKey('pkcs8', key)));
}

export async function importPrivateKey(pem: string): Promise<webcrypto.CryptoKey> {
  const key = createPrivateKey(pem);
  const { crv } = key.export({ format: 'jwk' });
  const algorithm = crv === undefined ? RSA_SIGNING : { name: 'ECDSA', namedCurve: crv };
  const pkcs8 = key.export({ format: 'der', type: 'pkcs8' });
  return webcrypto.subtle.importKey('pkcs8', pkcs8, algorithm, false, ['sign']);
}

/** Creates a certificate signing request (CSR) for a P-256 key. By default, it is for a node. */
export async function createCsr(
  keyPem: string,
  request: Pick<Pkcs10CertificateRequestCreateParams, 'name' | 'extensions'> = { name: 'CN=swarm-node' },
): Promise<string> {
  const spki = createPublicKey(keyPem).export({ format: 'der', type: 'spki' });
  const publicKey = await webcrypto.subtle.importKey('spki', spki, KEY_ALGORITHM, true, ['verify']);
  const csr = await Pkcs10CertificateRequestGenerator.create({
    ...request,
    keys: { publicKey, privateKey: await importPrivateKey(keyPem) },
    signingAlgorithm: SIGNING,
  });
  return csr.toString('pem');
}

export function serialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x01;
  return bytes.toString('hex');
}

/** Creates a root CA (P-256, valid for 20 years), by default that of a new cluster. */
export async function createRootCa(nowMs: number, commonName = 'swarm-ca'): Promise<RootCa> {
  const keys = await webcrypto.subtle.generateKey(KEY_ALGORITHM, true, ['sign', 'verify']);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    serialNumber: serialNumber(),
    name: `CN=${commonName}`,
    notBefore: new Date(Math.min(nowMs - CERTIFICATE_BACKDATE_MS, ROOT_START_MS)),
    notAfter: new Date(Math.max(nowMs, ROOT_START_MS) + ROOT_VALID_MS),
    keys,
    signingAlgorithm: SIGNING,
    extensions: [
      new BasicConstraintsExtension(true, 1, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return {
    certificatePem: toPem('CERTIFICATE', new Uint8Array(certificate.rawData)),
    keyPem: await exportPrivateKey(keys.privateKey),
  };
}

export function subjectNames(request: NodeCertificateOptions): JsonGeneralName[] {
  const names: JsonGeneralName[] = [
    { type: 'dns', value: ROLE_UNITS[request.role] },
    { type: 'dns', value: request.nodeId },
  ];
  if (request.role === 'manager') {
    for (const host of new Set(request.hosts)) {
      const isAddress = /^[0-9.]+$/.test(host) || host.includes(':');
      names.push({ type: isAddress ? 'ip' : 'dns', value: host });
    }
  }
  return names;
}

export async function parseCsr(csrPem: string): Promise<Pkcs10CertificateRequest> {
  try {
    const csr = new Pkcs10CertificateRequest(csrPem);
    if (await csr.verify()) {
      return csr;
    }
  } catch (error) {
    throw new SwarmError(
      'invalid_argument',
      `csrPem: invalid certificate signing request: ${errorMessage(error)}`,
      {
        cause: error,
      },
    );
  }
  throw new SwarmError('invalid_argument', 'csrPem: the signature does not match the public key');
}

/** Returns the fingerprint of the key that signed a CSR. */
export async function keyFingerprintOf(csrPem: string): Promise<string> {
  const { publicKey } = await parseCsr(csrPem);
  return `sha256:${sha256Hex(new Uint8Array(publicKey.rawData))}`;
}

/**
 * Signs a node's CSR. Only its key is used; the CA sets the subject and extensions. A manager certificate is valid for
 * server and client authentication, a worker certificate only for client authentication.
 * @throws SwarmError `invalid_argument` if the CSR is malformed or signed by another key.
 */
export async function issueNodeCertificate(
  root: RootCa,
  request: NodeCertificateRequest,
): Promise<IssuedCertificate> {
  const { publicKey } = await parseCsr(request.csrPem);
  const signingKey = await importPrivateKey(root.keyPem);
  const issuer = new X509Certificate(root.certificatePem);
  const jitter = 1 - EXPIRY_JITTER * (randomBytes(4).readUInt32BE(0) / 2 ** 32);
  const expiresAtMs = request.nowMs + Math.floor(request.validMs * jitter);
  const usages = [ExtendedKeyUsage.clientAuth];
  if (request.role === 'manager') {
    usages.push(ExtendedKeyUsage.serverAuth);
  }
  const certificate = await X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: `CN=${request.nodeId}, OU=${ROLE_UNITS[request.role]}, O=${request.clusterId}`,
    // The parsed name keeps the string types of the root's subject.
    issuer: issuer.subjectName,
    notBefore: new Date(request.nowMs - CERTIFICATE_BACKDATE_MS),
    notAfter: new Date(expiresAtMs),
    publicKey,
    signingKey,
    signingAlgorithm: signingKey.algorithm.name === SIGNING.name ? SIGNING : RSA_SIGNING,
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension(usages, false),
      new SubjectAlternativeNameExtension(subjectNames(request)),
    ],
  });
  const der = new Uint8Array(certificate.rawData);
  return {
    certificatePem: toPem('CERTIFICATE', der),
    issuedAtMs: request.nowMs,
    expiresAtMs: Math.floor(expiresAtMs / 1000) * 1000,
    fingerprint: `sha256:${sha256Hex(der)}`,
  };
}

/** A node that stayed up this long after a certificate was issued has received it, or it would have retried. */
const HANDOVER_MS = 120_000;

/**
 * Whether a node may renew an expired certificate. A superseded certificate, such as one from a discarded disk, must
 * not stay valid forever. It counts as superseded only once the node was up with the newer one, because the response
 * may have been lost. A certificate newer than the stored one is accepted, because a backup may have been restored.
 *
 * If either certificate is from the future, the dates do not show which is newer. The node must then present the stored
 * one, unless it may have missed the response of its last renewal.
 */
export function mayRenewExpired(
  { certificate, status }: Pick<Node, 'certificate' | 'status'>,
  certificatePem: string,
  nowMs: number,
): boolean {
  const { raw, validFromDate } = new NodeCertificate(certificatePem);
  if (certificate === undefined || certificate.fingerprint === `sha256:${sha256Hex(raw)}`) {
    return true;
  }
  if (isFromFuture(certificate.issuedAtMs - CERTIFICATE_BACKDATE_MS, nowMs)) {
    return false;
  }
  const { state, sinceMs = Number.POSITIVE_INFINITY } = status;
  const handoverMs = certificate.issuedAtMs + HANDOVER_MS;
  if (state !== 'ready' && sinceMs < handoverMs) {
    return true;
  }
  // A session outlasts the correction of a clock, so a node that is ready may be repeating its request.
  return validFromDate.getTime() > nowMs
    ? nowMs < handoverMs
    : validFromDate.getTime() + CERTIFICATE_BACKDATE_MS >= Math.floor(certificate.issuedAtMs / 1000) * 1000;
}

function subjectField(subject: string, field: string): string {
  const line = subject.split('\n').find((part) => part.startsWith(`${field}=`));
  return line === undefined ? '' : line.slice(field.length + 1);
}

/**
 * Reads the identity from a node certificate without verifying it. That is up to TLS or the caller.
 * @throws SwarmError `unauthenticated` if it is not a node certificate.
 */
export function readIdentity(certificatePem: string): CertificateIdentity {
  let certificate: NodeCertificate;
  try {
    certificate = new NodeCertificate(certificatePem);
  } catch (error) {
    throw new SwarmError('unauthenticated', `invalid certificate: ${errorMessage(error)}`, { cause: error });
  }
  const nodeId = subjectField(certificate.subject, 'CN');
  const clusterId = subjectField(certificate.subject, 'O');
  const unit = subjectField(certificate.subject, 'OU');
  const role = unit === ROLE_UNITS.manager ? 'manager' : unit === ROLE_UNITS.worker ? 'worker' : undefined;
  if (nodeId === '' || clusterId === '' || role === undefined) {
    throw new SwarmError('unauthenticated', 'the certificate has no node ID, role or cluster ID');
  }
  return { nodeId, role, clusterId, expiresAtMs: certificate.validToDate.getTime() };
}

function isSameToken(presented: string, expected: string): boolean {
  const a = Buffer.from(presented, 'utf8');
  const b = Buffer.from(expected, 'utf8');
  return a.byteLength === b.byteLength && timingSafeEqual(a, b);
}

/**
 * Returns the role that a join token grants. Compares in constant time.
 * @throws SwarmError `permission_denied` if the token is invalid.
 */
export function roleOfToken(
  presented: string,
  tokens: { readonly worker: string; readonly manager: string },
): 'worker' | 'manager' {
  const isManager = isSameToken(presented.trim(), tokens.manager);
  const isWorker = isSameToken(presented.trim(), tokens.worker);
  if (isManager) {
    return 'manager';
  }
  if (isWorker) {
    return 'worker';
  }
  throw new SwarmError('permission_denied', 'A valid join token is necessary to join this cluster', {
    temporary: false,
  });
}
