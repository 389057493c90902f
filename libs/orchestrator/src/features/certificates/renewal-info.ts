import type { Certificate, CertificateBundle } from '@skep/model';
import type { PatchFields } from '@skep/store';

const POLL_INTERVAL_MS = { min: 60_000, default: 6 * 3_600_000, max: 24 * 3_600_000 } as const;

/** The window in which the CA suggests renewing a certificate (ARI, RFC 9773). It is in the past after a revocation. */
export interface RenewalInfo {
  readonly startMs: number;
  readonly endMs: number;
  readonly retryAfterMs?: number | undefined;
}

/** Returns the time of the next request for renewal information. A short-lived certificate gets several. */
export function nextRenewalPollMs(
  { notBeforeMs, notAfterMs }: CertificateBundle,
  nowMs: number,
  retryAfterMs?: number,
): number {
  const intervalMs = retryAfterMs ?? Math.min(POLL_INTERVAL_MS.default, (notAfterMs - notBeforeMs) / 10);
  return nowMs + Math.ceil(Math.max(POLL_INTERVAL_MS.min, Math.min(POLL_INTERVAL_MS.max, intervalMs)));
}

/** Only a certificate that waits for its renewal is polled, so renewal information never ends a backoff. */
export function renewalPollTimeOf(certificate: Certificate): number {
  const { source, bundle, failure, unusedSinceMs, renewalPollAtMs = 0 } = certificate;
  const isWaiting = bundle !== undefined && failure === undefined && unusedSinceMs === undefined;
  return source === 'acme' && isWaiting ? renewalPollAtMs : Infinity;
}

/** Returns the fields to store after a poll. The CA can advance a renewal, but cannot postpone it. */
export function afterRenewalPoll(
  { bundle, nextAttemptAtMs }: Certificate,
  info: RenewalInfo | undefined,
  { nowMs, random }: { readonly nowMs: number; readonly random: number },
): PatchFields<Certificate> {
  const renewalPollAtMs = bundle && nextRenewalPollMs(bundle, nowMs, info?.retryAfterMs);
  if (info === undefined || nextAttemptAtMs === undefined || nextAttemptAtMs <= info.endMs) {
    return { renewalPollAtMs };
  }
  const atMs = info.startMs + Math.floor((info.endMs - info.startMs) * random);
  return { renewalPollAtMs, nextAttemptAtMs: Math.max(nowMs, atMs) };
}
