import type { Reason } from './explain.ts';
import type { Params } from './texts.ts';

interface FailureFacts {
  readonly code: string;
  readonly params?: Params | undefined;
}

/** The fields of a TLS certificate that determine its problem. */
export interface CertificateFacts {
  readonly name: string;
  readonly source: string;
  readonly state: string;
  readonly notAfterMs?: number | undefined;
  readonly failure?: FailureFacts | undefined;
}

/** Describes why an attempt to obtain the certificate of a host failed. */
export function certificateFailureReason(host: string, { code, params }: FailureFacts): Reason {
  const { detail, caDetail } = params ?? {};
  const hasResponse =
    detail !== undefined && ['certificate.wrongAddress', 'certificate.portClosed'].includes(code);
  const reason = { code: hasResponse ? 'certificate.badResponse' : code, params: { ...params, host } };
  return caDetail === undefined
    ? reason
    : { code: 'certificate.validation', params: { host, detail: caDetail }, cause: reason };
}

/** Returns the problem of a certificate, or undefined if it is valid. */
export function certificateProblem(certificate: CertificateFacts): Reason | undefined {
  const { name, source, state, notAfterMs, failure } = certificate;
  const isUploaded = source === 'uploaded';
  const codes: Readonly<Record<string, string>> = {
    pending: 'certificate.pending',
    failed: 'certificate.missing',
    expiring: isUploaded ? 'certificate.uploadExpiring' : 'certificate.renewal',
    expired: isUploaded ? 'certificate.uploadExpired' : 'certificate.expired',
  };
  const code = codes[state];
  return code === undefined
    ? undefined
    : {
        code,
        params: { name },
        expiryMs: notAfterMs,
        cause: failure && certificateFailureReason(name, failure),
      };
}

/** The fields of a client certificate of the Docker API that determine its problem. */
export interface ClientCertificateFacts {
  readonly id: string;
  readonly name: string;
  readonly ownerName: string;
  readonly createdAtMs: number;
  readonly expiresAtMs: number;
}

const DAY_MS = 86_400_000;
const WARNING_MS_MAX = 30 * DAY_MS;
/** A certificate for a shorter period is meant to expire. */
const LIFETIME_MS_MIN = 7 * DAY_MS;
/** Expired certificates are not deleted automatically, so their alert ends after this period. */
const EXPIRED_MS_MAX = 7 * DAY_MS;

/** Returns the problem of a client certificate that is in the last quarter of its lifetime, or has just expired. */
export function clientCertificateProblem(
  { id, name, ownerName, createdAtMs, expiresAtMs }: ClientCertificateFacts,
  nowMs: number,
): Reason | undefined {
  const lifetimeMs = expiresAtMs - createdAtMs;
  const leftMs = expiresAtMs - nowMs;
  if (
    lifetimeMs <= LIFETIME_MS_MIN ||
    leftMs > Math.min(lifetimeMs / 4, WARNING_MS_MAX) ||
    leftMs < -EXPIRED_MS_MAX
  ) {
    return undefined;
  }
  const code = leftMs > 0 ? 'certificate.clientExpiring' : 'certificate.clientExpired';
  return { code, params: { id, name, owner: ownerName }, expiryMs: expiresAtMs };
}

/** Returns the problem of the CA of the Docker API, which is not renewed automatically. */
export function dockerCaProblem(expiryMs: number, nowMs: number): Reason | undefined {
  return expiryMs - nowMs > WARNING_MS_MAX
    ? undefined
    : { code: 'certificate.dockerCa', params: {}, expiryMs };
}
