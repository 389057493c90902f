import 'reflect-metadata';

import { createPublicKey, type KeyObject } from 'node:crypto';

import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  Name,
  PublicKey,
  SubjectAlternativeNameExtension,
  X509Certificate,
  X509CertificateGenerator,
  type JsonGeneralName,
} from '@peculiar/x509';

import { CERTIFICATE_BACKDATE_MS, type CertificateBundle } from '@skep/model';
import { toPem } from '@skep/wire';

import {
  SIGNING,
  createRootCa,
  importPrivateKey,
  serialNumber,
  type RootCa,
} from '../../../cluster/ca/authority.ts';
import { createKey } from '../../../cluster/ca/keys.ts';
import { bundleOf } from '../../../cluster/ca/read-bundle.ts';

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

interface Leaf {
  readonly publicKey: KeyObject;
  /** The common name and the organizational unit of the subject. */
  readonly name: string;
  readonly unit?: string;
  readonly altNames: readonly JsonGeneralName[];
  readonly usage: ExtendedKeyUsage;
  readonly nowMs: number;
  readonly expiresAtMs: number;
}

/** Signs an end-entity certificate, and returns it as PEM. */
export async function issueLeaf(root: RootCa, leaf: Leaf): Promise<string> {
  const signer = signers.get(root) ?? (await loadSigner(root));
  signers.set(root, signer);
  const certificate = await X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: new Name([
      // As a plain string, the name would be parsed for quotes, escapes and hexadecimal values.
      { CN: [{ utf8String: leaf.name.slice(0, COMMON_NAME_MAX).toWellFormed() }] },
      ...(leaf.unit === undefined ? [] : [{ OU: [leaf.unit] }]),
    ]),
    issuer: signer.issuer,
    notBefore: new Date(leaf.nowMs - CERTIFICATE_BACKDATE_MS),
    notAfter: new Date(leaf.expiresAtMs),
    publicKey: new PublicKey(leaf.publicKey.export({ format: 'der', type: 'spki' })),
    signingKey: signer.signingKey,
    signingAlgorithm: SIGNING,
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension([leaf.usage], false),
      ...(leaf.altNames.length === 0 ? [] : [new SubjectAlternativeNameExtension([...leaf.altNames])]),
      signer.authorityKeyId,
    ],
  });
  return toPem('CERTIFICATE', new Uint8Array(certificate.rawData));
}

/** Issues a server certificate for one host, with a new key. */
export async function issueInternal(root: RootCa, host: string, nowMs: number): Promise<CertificateBundle> {
  const keyPem = createKey();
  const certificatePem = await issueLeaf(root, {
    publicKey: createPublicKey(keyPem),
    name: host,
    altNames: [{ type: 'dns', value: host }],
    usage: ExtendedKeyUsage.serverAuth,
    nowMs,
    expiresAtMs: nowMs + VALID_MS,
  });
  return bundleOf(certificatePem, keyPem);
}
