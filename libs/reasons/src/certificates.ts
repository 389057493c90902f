import type { Finding } from './explain.ts';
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
export function certificateFailureFinding(host: string, { code, params }: FailureFacts): Finding {
  return { code, params: { ...params, host } };
}

/** Returns the problem of a certificate, or undefined if it is valid. */
export function certificateProblem(certificate: CertificateFacts): Finding | undefined {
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
        cause: failure && certificateFailureFinding(name, failure),
      };
}
