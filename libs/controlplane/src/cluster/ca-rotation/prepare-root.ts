import { X509Certificate, randomBytes } from 'node:crypto';
import { duplexPair } from 'node:stream';
import { connect, createServer } from 'node:tls';

import { defined, errorMessage } from '@skep/kernel';
import type { Cluster, ClusterCa } from '@skep/model';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import { caDigest } from '@skep/wire';

import { isMetadataAddress } from '../../transport/metadata-address.ts';
import { contextOptions, type TlsMaterial } from '../../transport/tls-options.ts';
import { createCsr, createRootCa } from '../ca/authority.ts';
import { managerHosts } from '../ca/certificate-service.ts';
import { createKey } from '../ca/keys.ts';
import { keyProblem, readCertificates, readKey } from '../ca/read-bundle.ts';
import { signNodeCertificate } from '../ca/signer.ts';

/** As in Docker Swarm. */
const VALID_MS_MIN = 365 * 86_400_000;
const TRIAL_VALID_MS = 3_600_000;
/** The nodes store two roots, and every TLS handshake carries one. */
const CERTIFICATE_BYTES_MAX = 8192;

/** Without any field, a new root is generated. */
export interface RootRequest {
  readonly certificatePem?: string | undefined;
  readonly keyPem?: string | undefined;
  readonly externalUrls?: string[] | undefined;
}

interface RootContext {
  readonly cluster: Pick<Cluster, 'id' | 'ca'>;
  readonly nowMs: number;
  /** The client certificate for an external CA. */
  readonly clientTls: TlsMaterial;
}

/**
 * Generates a root, or validates the user's. A root is accepted only after a trial certificate from it has passed a
 * mutual TLS handshake, which also detects name constraints and restrictive signing profiles.
 * @throws SwarmError `invalid_argument` with the field. The message never quotes the key.
 */
export async function prepareRoot(request: RootRequest, context: RootContext): Promise<ClusterCa> {
  const { certificatePem, keyPem, externalUrls } = request;
  if (certificatePem === undefined) {
    if (keyPem !== undefined || externalUrls !== undefined) {
      throw invalidField(
        'certificatePem',
        'a CA key or an external CA requires its root certificate (--ca-cert)',
      );
    }
    // OpenSSL finds an issuer by its name, so two roots that are trusted together need different names.
    const root = await createRootCa(context.nowMs, `swarm-ca-${randomBytes(4).toString('hex')}`);
    return { ...root, fingerprint: `sha256:${caDigest(root.certificatePem)}` };
  }
  if (keyPem === undefined && externalUrls === undefined) {
    throw invalidField(
      'keyPem',
      'a root certificate requires its key (--ca-key) or an external CA (--external-ca)',
    );
  }
  externalUrls?.forEach(checkUrl);
  const certificate = readRoot(certificatePem, context);
  const key = keyPem === undefined ? undefined : readKey(keyPem);
  if (key !== undefined && !certificate.checkPrivateKey(key)) {
    throw invalidField('keyPem', 'the key does not match the root certificate; use the key that signed it');
  }
  const root = defined<ClusterCa>({
    certificatePem: certificate.toString(),
    keyPem: key?.export({ format: 'pem', type: 'pkcs8' }).toString() ?? '',
    fingerprint: `sha256:${caDigest(certificate.toString())}`,
    externalUrls,
  });
  // Each URL is tested, so that a wrong one is not found only when the others are down.
  for (const signer of externalUrls?.map((url) => ({ ...root, externalUrls: [url] })) ?? [root]) {
    await tryRoot(signer, context).catch((error: unknown) => {
      const field = externalUrls === undefined ? 'certificatePem' : 'externalUrls';
      throw invalidField(field, `this CA cannot issue node certificates: ${errorMessage(error)}`);
    });
  }
  return root;
}

function checkUrl(text: string): void {
  const url = URL.parse(text);
  if (url?.protocol !== 'https:' || url.username !== '' || url.password !== '') {
    throw invalidField(
      'externalUrls',
      'an external CA needs an HTTPS URL without credentials, such as https://ca.example.com/api/v1/cfssl/sign',
    );
  }
  if (isMetadataAddress(url.hostname)) {
    throw invalidField(
      'externalUrls',
      `${url.hostname} is a cloud metadata service; use the address of the CA`,
    );
  }
}

function readRoot(file: string, { cluster, nowMs }: RootContext): X509Certificate {
  const [certificate, another] = readCertificates('certificatePem', file);
  const current = new X509Certificate(cluster.ca.certificatePem);
  const problem =
    (another && 'the file contains several certificates; use only the root') ??
    formatProblem(certificate) ??
    // The key or the URLs of the current root can be replaced until it expires.
    (certificate.raw.equals(current.raw) ? undefined : successorProblem(certificate, current, nowMs));
  if (problem !== undefined) {
    throw invalidField('certificatePem', problem);
  }
  return certificate;
}

function formatProblem(certificate: X509Certificate): string | undefined {
  if (!certificate.ca) {
    return 'the certificate is not a CA; it needs basicConstraints CA:TRUE and the key usage keyCertSign';
  }
  if (certificate.issuer !== certificate.subject || !certificate.verify(certificate.publicKey)) {
    return 'the certificate is an intermediate CA; use a self-signed root';
  }
  return certificate.raw.length > CERTIFICATE_BYTES_MAX
    ? 'the certificate is larger than 8 KiB; use one with fewer extensions'
    : keyProblem(certificate.publicKey);
}

/** OpenSSL ignores case and repeated spaces when it compares names. */
const canonicalName = ({ subject }: X509Certificate): string => subject.toLowerCase().replace(/ +/g, ' ');

function successorProblem(
  next: X509Certificate,
  current: X509Certificate,
  nowMs: number,
): string | undefined {
  if (next.validFromDate.getTime() > nowMs) {
    return `the certificate is not valid before ${next.validFromDate.toISOString()}; wait, or check the manager's clock`;
  }
  if (next.validToDate.getTime() < nowMs + VALID_MS_MIN) {
    return `the certificate is valid only until ${next.validToDate.toISOString()}; use one that is valid for at least another year`;
  }
  if (next.publicKey.equals(current.publicKey)) {
    return 'the certificate has the same key as the current root; create it with a new key';
  }
  return canonicalName(next) === canonicalName(current)
    ? 'the certificate has the same subject as the current root; use another subject, or rotate to a generated root first'
    : undefined;
}

async function tryRoot(root: ClusterCa, { cluster, nowMs, clientTls }: RootContext): Promise<void> {
  const keyPem = createKey();
  const { certificatePem } = await signNodeCertificate(
    root,
    {
      csrPem: await createCsr(keyPem),
      // No node has this ID, and the key is discarded.
      nodeId: 'trial',
      role: 'manager',
      clusterId: cluster.id,
      nowMs,
      validMs: TRIAL_VALID_MS,
      hosts: managerHosts('127.0.0.1', undefined),
    },
    clientTls,
  );
  await handshake({ certificatePem, keyPem, caPem: root.certificatePem });
}

/** Connects a client and a server in memory, both with this identity. */
async function handshake(tls: TlsMaterial): Promise<void> {
  const [near, far] = duplexPair();
  const options = { ...contextOptions(tls), rejectUnauthorized: false };
  try {
    await new Promise<void>((resolve, reject) => {
      const server = createServer({ ...options, requestCert: true }, (accepted) => {
        const failed = [client, accepted.on('error', reject)].find(({ authorized }) => !authorized);
        if (failed === undefined) {
          resolve();
        } else {
          reject(new Error(`TLS rejects them (${String(failed.authorizationError)})`));
        }
      });
      server.on('tlsClientError', reject).emit('connection', far);
      const client = connect({ ...options, socket: near, checkServerIdentity: () => undefined });
      client.on('error', reject);
    });
  } finally {
    near.destroy();
    far.destroy();
  }
}
