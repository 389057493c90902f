import { parseHostName } from '@skep/model/domain-name';

import 'reflect-metadata';

import { X509Certificate, createPrivateKey, type KeyObject } from 'node:crypto';
import { createSecureContext } from 'node:tls';

import { X509Certificate as ParsedCertificate } from '@peculiar/x509';
import { errorMessage, escapeLine, formatBytes } from '@skep/kernel';
import { CERTIFICATE_BYTES_MAX, type CertificateBundle } from '@skep/model';
import { invalidField } from '@skep/orchestrator/core/commands/env';

const RSA_BITS_MIN = 2048;
const CURVES: readonly string[] = ['prime256v1', 'secp384r1', 'secp521r1'];
/** The extended key usages `serverAuth` and `anyExtendedKeyUsage`. */
const SERVER_USAGES: readonly string[] = ['1.3.6.1.5.5.7.3.1', '2.5.29.37.0'];
/** The tolerated difference between the clocks of the CA and the manager. */
const CLOCK_SKEW_MS = 600_000;
const NAME_CHARS_MAX = 200;

interface PemBlock {
  readonly label: string;
  readonly text: string;
  readonly isEncrypted: boolean;
}

/** Finds the PEM blocks of a file. Text around them, CRLF, indentation and the NUL bytes of UTF-16 are dropped. */
function pemBlocks(file: string): PemBlock[] {
  const blocks = file
    .replaceAll('\0', '')
    .matchAll(/-----BEGIN ([A-Z0-9 ]{1,40})-----((?:[^-]|-(?!-))*)-----END \1-----/g);
  return [...blocks].map(([, label = '', body = '']) => ({
    label,
    text: `-----BEGIN ${label}-----\n${body.replace(/\s+/g, '').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`,
    isEncrypted: label.startsWith('ENCRYPTED') || body.includes('Proc-Type'),
  }));
}

/**
 * Parses the certificates of a PEM file, and ignores its other blocks.
 * @throws SwarmError `invalid_argument` for `field`.
 */
export function readCertificates(field: string, file: string): [X509Certificate, ...X509Certificate[]] {
  const blocks = pemBlocks(file).filter(({ label }) => label === 'CERTIFICATE');
  if (blocks.length > 0 && file.replaceAll('\0', '').split('BEGIN CERTIFICATE-').length > blocks.length + 1) {
    throw invalidField(field, 'a certificate has no END line; copy the complete file');
  }
  const [first, ...others] = blocks.map(({ text }, index) => {
    try {
      return new X509Certificate(text);
    } catch {
      throw invalidField(field, `certificate ${String(index + 1)} is damaged; copy the complete file`);
    }
  });
  if (first === undefined) {
    throw invalidField(
      field,
      'no PEM certificate found; use a file with BEGIN CERTIFICATE lines, or convert a DER file with "openssl x509 -inform der"',
    );
  }
  return [first, ...others];
}

/** @throws SwarmError `invalid_argument` for the field `keyPem`. The message never quotes the key. */
export function readKey(file: string): KeyObject {
  const [block, other] = pemBlocks(file).filter(({ label }) => label.endsWith('PRIVATE KEY'));
  if (block === undefined || other !== undefined) {
    const found = block === undefined ? 'no PEM private key' : 'more than one private key';
    throw invalidField('keyPem', `${found} found; use a file with one BEGIN PRIVATE KEY line`);
  }
  if (block.isEncrypted) {
    throw invalidField('keyPem', 'the key is encrypted; decrypt it with "openssl pkey -in FILE"');
  }
  let key: KeyObject;
  try {
    key = createPrivateKey(block.text);
  } catch {
    throw invalidField(
      'keyPem',
      'the key is damaged or has an unsupported format; use PKCS #8, PKCS #1 or SEC 1',
    );
  }
  const problem = keyProblem(key);
  if (problem !== undefined) {
    throw invalidField('keyPem', problem);
  }
  return key;
}

/** Returns why the type or size of a key is not supported, or undefined if it is. */
export function keyProblem(key: KeyObject): string | undefined {
  const { modulusLength = 0, namedCurve = '' } = key.asymmetricKeyDetails ?? {};
  const type = key.asymmetricKeyType;
  const found = type === 'rsa' ? `${String(modulusLength)}-bit RSA` : namedCurve || String(type);
  return (type === 'rsa' ? modulusLength >= RSA_BITS_MIN : CURVES.includes(namedCurve))
    ? undefined
    : `${found} keys are not supported; use RSA with at least 2048 bits, or ECDSA with P-256, P-384 or P-521`;
}

/** Returns the common name of a distinguished name, or else all its parts. */
function displayName(distinguishedName: string | undefined): string {
  const parts = (distinguishedName ?? '').split('\n');
  const name = parts.find((part) => part.startsWith('CN='))?.slice(3) ?? parts.join(', ');
  return escapeLine(name).slice(0, NAME_CHARS_MAX) || 'no name';
}

/** OpenSSL ignores the signature of a root. Whether it checks the others when it loads a chain depends on its version. */
function hasWeakSignature(certificate: X509Certificate): boolean {
  if (certificate.issuer === certificate.subject && certificate.verify(certificate.publicKey)) {
    return false;
  }
  // The library's type extends one of the DOM, which this package does not load.
  const algorithm: unknown = new ParsedCertificate(certificate.raw).signatureAlgorithm;
  const { name, hash } = algorithm as { name: string; hash?: { name: string } };
  return !/^(SHA-(256|384|512)|Ed25519|Ed448)$/.test(hash?.name ?? name);
}

function checkChain(chain: readonly X509Certificate[], key: KeyObject, nowMs: number): void {
  const position = chain.findIndex((certificate) => certificate.checkPrivateKey(key));
  if (position === -1) {
    throw invalidField(
      'keyPem',
      'the key does not match the certificate; use the key of its signing request',
    );
  }
  const order = 'put the server certificate first, and after each certificate its issuer';
  if (position > 0) {
    throw invalidField('chainPem', `the key belongs to certificate ${String(position + 1)}; ${order}`);
  }
  chain.forEach((certificate, index) => {
    const title = `certificate ${String(index + 1)} (${displayName(certificate.subject)})`;
    const { validFromDate, validToDate } = certificate;
    const issuer = chain[index + 1];
    if (issuer !== undefined && !(certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey))) {
      throw invalidField('chainPem', `${title} was not issued by the next one; ${order}`);
    }
    if (hasWeakSignature(certificate)) {
      throw invalidField(
        'chainPem',
        `${title} has a weak signature, such as SHA-1; request one with SHA-256`,
      );
    }
    if (validToDate.getTime() <= nowMs) {
      throw invalidField('chainPem', `${title} expired at ${validToDate.toISOString()}; use a current one`);
    }
    if (validFromDate.getTime() > nowMs + CLOCK_SKEW_MS) {
      const start = validFromDate.toISOString();
      throw invalidField(
        'chainPem',
        `${title} is not valid before ${start}; wait, or check the manager's clock`,
      );
    }
  });
}

/** Describes a chain and a key that are valid and normalised. */
export function bundleOf(chainPem: string, keyPem: string): CertificateBundle {
  const { subjectAltName = '', issuer, validFromDate, validToDate } = new X509Certificate(chainPem);
  // Node.js escapes commas within a name.
  const hosts = subjectAltName.split(', ').flatMap((entry) => {
    const host = entry.startsWith('DNS:') ? parseHostName(entry.slice('DNS:'.length)) : undefined;
    return host?.ok === true ? host.value : [];
  });
  return {
    hosts: [...new Set(hosts)],
    chainPem,
    keyPem,
    issuer: displayName(issuer),
    notBeforeMs: validFromDate.getTime(),
    notAfterMs: validToDate.getTime(),
  };
}

/**
 * Validates a chain and its key, and encodes them again. No byte of the input reaches the proxy's configuration.
 * @throws SwarmError `invalid_argument` for the field `chainPem` or `keyPem`. The message never quotes the key.
 */
export function readBundle(
  pem: Pick<CertificateBundle, 'chainPem' | 'keyPem'>,
  nowMs: number,
): CertificateBundle {
  const chain = readCertificates('chainPem', pem.chainPem);
  const key = readKey(pem.keyPem);
  checkChain(chain, key, nowMs);
  const bundle = bundleOf(chain.join(''), key.export({ format: 'pem', type: 'pkcs8' }).toString());
  const usages = chain[0].keyUsage as readonly string[] | undefined;
  if (bundle.hosts.length === 0 || usages?.some((usage) => SERVER_USAGES.includes(usage)) === false) {
    const lack = bundle.hosts.length === 0 ? 'a DNS name in its subjectAltName' : 'the key usage serverAuth';
    throw invalidField('chainPem', `the certificate lacks ${lack}, which clients require; request a new one`);
  }
  if (JSON.stringify(bundle).length > CERTIFICATE_BYTES_MAX) {
    const limit = formatBytes(CERTIFICATE_BYTES_MAX);
    throw invalidField(
      'chainPem',
      `the chain and the key exceed ${limit}; remove the root certificate, or use fewer names`,
    );
  }
  try {
    // The proxy runs at this security level, which also rejects weak keys of intermediates.
    createSecureContext({ cert: bundle.chainPem, key: bundle.keyPem, ciphers: 'DEFAULT:@SECLEVEL=2' });
  } catch (error) {
    throw invalidField(
      'chainPem',
      `OpenSSL rejects the chain (${errorMessage(error)}); use a CA with RSA keys of at least 2048 bits`,
    );
  }
  return bundle;
}

/** Whether a chain has only the server certificate, although a CA issued it. */
export function lacksIntermediates({ chainPem }: CertificateBundle): boolean {
  const [leaf, next] = readCertificates('chainPem', chainPem);
  return next === undefined && leaf.issuer !== leaf.subject;
}
