import { X509Certificate } from 'node:crypto';

import { isErrno } from '@skep/io/fs';
import { readBody, sendRequest } from '@skep/io/http';
import { SwarmError, errorMessage, escapeLine, sha256Hex, tryParseJson } from '@skep/kernel';
import { CERTIFICATE_BACKDATE_MS } from '@skep/model';
import { isIssuedBy } from '@skep/wire';
import { z } from 'zod';

import { lookUpStorage } from '../../transport/metadata-address.ts';
import {
  ROLE_UNITS,
  parseCsr,
  subjectNames,
  type IssuedCertificate,
  type NodeCertificateRequest,
} from './authority.ts';

const TIMEOUT_MS = 3_000;
const BODY_BYTES_MAX = 64 * 1024;
const MESSAGE_CHARS_MAX = 200;
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';

const UNTRUSTED_CODES = [
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
];

const SignResponse = z.object({
  result: z.object({ certificate: z.string() }).nullish(),
  errors: z.array(z.object({ message: z.string() })).nullish(),
});

export interface ClientCertificate {
  readonly certificatePem: string;
  readonly keyPem: string;
}

interface ExternalCa {
  /** Verifies both the server and the certificates that it issues. */
  readonly rootPem: string;
  readonly urls: readonly string[];
  /** Absent while a restored manager has no certificate yet. */
  readonly client: ClientCertificate | undefined;
}

/**
 * Requests a node certificate from the first CFSSL server that returns a valid one. The server's profile sets the
 * validity period.
 * @throws SwarmError `invalid_argument` for an invalid CSR, `failed_precondition` with the failure of each URL.
 */
export async function requestExternalCertificate(
  ca: ExternalCa,
  request: NodeCertificateRequest,
): Promise<IssuedCertificate> {
  const csr = await parseCsr(request.csrPem);
  const body = JSON.stringify({
    certificate_request: csr.toString('pem'),
    subject: { CN: request.nodeId, names: [{ O: request.clusterId, OU: ROLE_UNITS[request.role] }] },
    hosts: subjectNames(request).map(({ value }) => value),
  });
  const failures: string[] = [];
  for (const url of ca.urls) {
    try {
      const certificate = new X509Certificate(await post(new URL(url), body, ca));
      const problem =
        identityProblem(certificate, request, Buffer.from(csr.publicKey.rawData)) ??
        validityProblem(certificate, request, new X509Certificate(ca.rootPem));
      if (problem === undefined) {
        return toIssued(certificate, request.nowMs);
      }
      failures.push(`${url} returned a certificate that ${problem}`);
    } catch (error) {
      failures.push(`${url} failed: ${escapeLine(errorMessage(error)).slice(0, MESSAGE_CHARS_MAX)}`);
    }
  }
  throw new SwarmError('failed_precondition', `external CA ${failures.join('; ')}`);
}

/** Returns the certificate in the response. */
async function post(url: URL, body: string, { rootPem, client }: ExternalCa): Promise<string> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const failed = (error: unknown): never => {
    if (UNTRUSTED_CODES.some((code) => isErrno(error, code))) {
      throw new Error("the server's TLS certificate was not issued by the root certificate");
    }
    throw signal.aborted ? new Error('the request timed out after 3s') : error;
  };
  const response = await sendRequest(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
    ca: rootPem,
    clientCertificate: client && { cert: client.certificatePem, key: client.keyPem },
    lookup: lookUpStorage,
    signal,
  }).catch(failed);
  const text = await readBody(response, BODY_BYTES_MAX).catch(failed);
  const { result, errors } = SignResponse.safeParse(tryParseJson(text ?? '')).data ?? {};
  if (response.statusCode !== 200 || !result) {
    const reason =
      errors?.[0]?.message ?? 'not a CFSSL response; the URL usually ends with /api/v1/cfssl/sign';
    throw new Error(`HTTP ${String(response.statusCode)}: ${reason}`);
  }
  return result.certificate;
}

function identityProblem(
  certificate: X509Certificate,
  { nodeId, role, clusterId }: NodeCertificateRequest,
  publicKeyDer: Buffer,
): string | undefined {
  const { CN, OU, O } = certificate.toLegacyObject().subject;
  if (!certificate.publicKey.export({ type: 'spki', format: 'der' }).equals(publicKeyDer)) {
    return 'has another key than the request';
  }
  if (CN !== nodeId || OU !== ROLE_UNITS[role] || O !== clusterId) {
    return 'has another CN, OU or O than the request; the signing profile must keep the subject';
  }
  return certificate.ca ? 'is a CA; use a signing profile for leaf certificates' : undefined;
}

function validityProblem(
  certificate: X509Certificate,
  { role, nowMs }: NodeCertificateRequest,
  root: X509Certificate,
): string | undefined {
  if (!isIssuedBy(certificate, [root])) {
    return 'was not signed by the root certificate';
  }
  if (
    certificate.validFromDate.getTime() > nowMs + TIMEOUT_MS ||
    certificate.validToDate.getTime() <= nowMs
  ) {
    return `is valid only from ${certificate.validFrom} to ${certificate.validTo}; check the clocks`;
  }
  const usages = certificate.keyUsage as readonly string[] | undefined;
  const required = role === 'manager' ? [CLIENT_AUTH, SERVER_AUTH] : [CLIENT_AUTH];
  return usages === undefined || required.every((usage) => usages.includes(usage))
    ? undefined
    : 'lacks a key usage; the signing profile needs "client auth" and "server auth"';
}

function toIssued(certificate: X509Certificate, nowMs: number): IssuedCertificate {
  return {
    certificatePem: certificate.toString(),
    // `mayRenewExpired` derives the time of issue from the start of the validity period.
    issuedAtMs: Math.min(nowMs, certificate.validFromDate.getTime() + CERTIFICATE_BACKDATE_MS),
    expiresAtMs: certificate.validToDate.getTime(),
    fingerprint: `sha256:${sha256Hex(certificate.raw)}`,
  };
}
