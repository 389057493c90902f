import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';

/** The most bytes of a chain and its key, in PEM. */
export const CERTIFICATE_BYTES_MAX = 32_768;

/** An issued certificate with its private key. The key is never logged, and never returned by an API. */
export const CertificateBundle = z.strictObject({
  /** The DNS names of the certificate, in lower case. They can be wildcards. */
  hosts: z.array(z.string()),
  /** The certificate, followed by its intermediates. */
  chainPem: z.string(),
  keyPem: z.string(),
  issuer: z.string(),
  notBeforeMs: z.int(),
  notAfterMs: z.int(),
});
export type CertificateBundle = z.infer<typeof CertificateBundle>;

export const CertificateSource = z.enum(['acme', 'internal', 'uploaded']);
export type CertificateSource = z.infer<typeof CertificateSource>;

/** Why the last attempt to obtain a certificate failed. */
export const CertificateFailure = z.strictObject({
  /** A reason code, such as `certificate.noRecord`. */
  code: z.string(),
  params: z.record(z.string(), z.string()),
  atMs: z.int(),
  /** The number of consecutive failed attempts. */
  attempts: z.int().min(1),
  /** How many of them the CA rejected. These count against its rate limits. */
  rejections: z.int().min(0),
  /** The time of the latest rejection. */
  rejectedAtMs: z.int().optional(),
  /** The time before which the CA does not accept another attempt (`Retry-After`). */
  retryAtMs: z.int().optional(),
  /** The revision of the settings that the attempt used. */
  settingsRevision: z.int(),
});
export type CertificateFailure = z.infer<typeof CertificateFailure>;

/** The TXT record of a DNS-01 challenge. */
export const ChallengeRecord = z.strictObject({ name: z.string(), value: z.string() });
export type ChallengeRecord = z.infer<typeof ChallengeRecord>;

/** A TLS certificate for domains. */
export const Certificate = z.strictObject({
  ...objectMetaShape,
  /** The host name of an automatic certificate, or the name that the user gave an uploaded one. */
  name: z.string(),
  source: CertificateSource,
  /** Absent until the first certificate is issued. */
  bundle: CertificateBundle.optional(),
  /** The ACME directory that issues the next certificate. `bundle` can be from an earlier issuer. */
  directoryUrl: z.string().optional(),
  /** When the next attempt to obtain or renew an automatic certificate is due. Absent if it is due now. */
  nextAttemptAtMs: z.int().optional(),
  /** When the CA's renewal information (ARI) is requested next. Absent if that is due now. */
  renewalPollAtMs: z.int().optional(),
  failure: CertificateFailure.optional(),
  /** The ACME order in progress. It is stored before it is used, so that the next leader resumes it. */
  order: z.strictObject({ url: z.string(), keyPem: z.string(), createdAtMs: z.int() }).optional(),
  /** Stored before the record is published, so that any leader can remove it. */
  challengeRecord: ChallengeRecord.optional(),
  /** Set while no domain needs this automatic certificate. */
  unusedSinceMs: z.int().optional(),
});
export type Certificate = z.infer<typeof Certificate>;

/** Certificates are valid from this long before they are issued, to tolerate clock skew. Docker Swarm uses the same value. */
export const CERTIFICATE_BACKDATE_MS = 3_600_000;
