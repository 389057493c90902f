import type { CertificateView } from '@skep/contract';
import { readerFor } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import type { Certificate, CertificateFailure } from '@skep/model';
import { certificateStatusOf } from '@skep/orchestrator';
import { certificateFailureReason, explainReason } from '@skep/reasons';

/** Returns a certificate without its keys. `usedBy` is its entry in `certificateUsage`. */
export function toCertificateView(
  certificate: Certificate,
  nowMs: number,
  usedBy: string[] | undefined,
): CertificateView {
  const { id, version, createdAtMs, updatedAtMs, name, source, bundle, nextAttemptAtMs } = certificate;
  const { state, failure } = certificateStatusOf(certificate, nowMs);
  const isInProgress = certificate.failure !== undefined && failure === undefined;
  return defined({
    id,
    version,
    createdAtMs,
    updatedAtMs,
    name,
    source,
    hosts: bundle?.hosts ?? [name],
    state,
    issuer: bundle?.issuer,
    notBeforeMs: bundle?.notBeforeMs,
    notAfterMs: bundle?.notAfterMs,
    nextAttemptAtMs: usedBy === undefined || isInProgress ? undefined : nextAttemptAtMs,
    failure: failure && toFailureView(name, failure),
    usedBy,
  });
}

function toFailureView(host: string, { code, params, atMs }: CertificateFailure): CertificateView['failure'] {
  const { headline, next } = explainReason(certificateFailureReason(host, { code, params }), readerFor('en'));
  return { code, message: `${headline} ${next}`, atMs, params };
}
