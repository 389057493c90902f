import { defined, isFromFuture } from '@skep/kernel';
import type { Certificate, CertificateFailure } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { certificateUsage } from './demand.ts';
import { PREFLIGHT_CODES, QUIET_CHECKS, isAmong } from './outcome.ts';

const UPLOAD_WARNING_MAX_MS = 30 * 86_400_000;

export interface CertificateStatus {
  readonly state: 'pending' | 'failed' | 'valid' | 'expiring' | 'expired';
  readonly failure?: CertificateFailure;
}

/** Whether the internal CA issued a certificate while the clock was ahead. Other CAs have their own clock. */
export function isNotYetValid({ source, bundle }: Certificate, nowMs: number): boolean {
  return source === 'internal' && isFromFuture(bundle?.notBeforeMs ?? 0, nowMs);
}

/** Returns the state of a certificate, and the failure to report. */
export function certificateStatusOf(certificate: Certificate, nowMs: number): CertificateStatus {
  const { source, bundle, failure: stored } = certificate;
  const isQuiet =
    stored !== undefined &&
    isAmong(PREFLIGHT_CODES, stored.code) &&
    stored.attempts <= QUIET_CHECKS &&
    stored.rejections === 0;
  const failure = isQuiet ? undefined : stored;
  if (bundle === undefined || isNotYetValid(certificate, nowMs)) {
    return defined({ state: failure === undefined ? 'pending' : 'failed', failure });
  }
  const leftMs = bundle.notAfterMs - nowMs;
  const lifetimeMs = bundle.notAfterMs - bundle.notBeforeMs;
  const warningMs = source === 'uploaded' ? Math.min(UPLOAD_WARNING_MAX_MS, lifetimeMs / 3) : lifetimeMs / 6;
  const isExpiring = failure !== undefined || leftMs < warningMs;
  return defined({ state: leftMs <= 0 ? 'expired' : isExpiring ? 'expiring' : 'valid', failure });
}

interface UsedCertificate extends CertificateStatus, Pick<Certificate, 'id' | 'name' | 'source'> {
  readonly notAfterMs: number | undefined;
}

/** Returns the status of the certificates that domains use. Only they can cause alerts. */
export function usedCertificates(tx: ReadTx, nowMs: number): UsedCertificate[] {
  const ids = tx.list('certificate').length === 0 ? [] : [...certificateUsage(tx, nowMs).keys()];
  return ids
    .flatMap((id) => tx.get('certificate', id) ?? [])
    .map((certificate) => {
      const { id, name, source, bundle } = certificate;
      return { id, name, source, notAfterMs: bundle?.notAfterMs, ...certificateStatusOf(certificate, nowMs) };
    });
}
