import 'reflect-metadata';

import { createPublicKey } from 'node:crypto';

import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PublicKey,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509';

import type { CertificateBundle } from '@skep/model';
import { toPem } from '@skep/wire';

import {
  BACKDATE_MS,
  SIGNING,
  createRootCa,
  importPrivateKey,
  serialNumber,
  type RootCa,
} from '../../ca/authority.ts';
import { createKey } from './keys.ts';
import { bundleOf } from './read-bundle.ts';

const VALID_MS = 90 * 86_400_000;
/** The limit of RFC 5280 for a common name. Clients use only the alternative name. */
const COMMON_NAME_MAX = 64;

/** Creates the root of the internal CA. Its name differs between clusters, so that one client can trust several. */
export function createInternalCa(clusterId: string, nowMs: number): Promise<RootCa> {
  return createRootCa(nowMs, `Skep Internal CA ${clusterId.slice(0, 12)}`);
}

async function loadSigner({ certificatePem, keyPem }: RootCa) {
  const { subjectName, publicKey } = new X509Certificate(certificatePem);
  return {
    issuer: subjectName,
    signingKey: await importPrivateKey(keyPem),
    authorityKeyId: await AuthorityKeyIdentifierExtension.create(publicKey),
  };
}

/** Parsing the root takes about as long as issuing a certificate. */
const signers = new WeakMap<RootCa, Awaited<ReturnType<typeof loadSigner>>>();

/** Issues a server certificate for one host, with a new key. */
export async function issueInternal(root: RootCa, host: string, nowMs: number): Promise<CertificateBundle> {
  const signer = signers.get(root) ?? (await loadSigner(root));
  signers.set(root, signer);
  const keyPem = createKey();
  const certificate = await X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: [{ CN: [host.slice(0, COMMON_NAME_MAX)] }],
    issuer: signer.issuer,
    notBefore: new Date(nowMs - BACKDATE_MS),
    notAfter: new Date(nowMs + VALID_MS),
    publicKey: new PublicKey(createPublicKey(keyPem).export({ format: 'der', type: 'spki' })),
    signingKey: signer.signingKey,
    signingAlgorithm: SIGNING,
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth], false),
      new SubjectAlternativeNameExtension([{ type: 'dns', value: host }]),
      signer.authorityKeyId,
    ],
  });
  return bundleOf(toPem('CERTIFICATE', new Uint8Array(certificate.rawData)), keyPem);
}
