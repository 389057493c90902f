import { backoffMs, defined, type BackoffPolicy } from '@skep/kernel';
import type { Certificate, CertificateBundle, CertificateFailure, CertificateSettings } from '@skep/model';
import { isWildcardHost } from '@skep/model/domain-name';
import type { PatchFields } from '@skep/store';

import { nextRenewalPollMs } from './renewal-info.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** A certificate is renewed after a random fraction of its lifetime in this range. */
const RENEWAL_FRACTION = { min: 0.6, max: 2 / 3 } as const;
/** Some CAs send no `Retry-After` with a rate limit error. */
const RATE_LIMIT_WAIT_MS = HOUR_MS;
const RETRY_AFTER_MAX_MS = 7 * DAY_MS;
/** An order that still fails after this time is abandoned. */
const ORDER_AGE_MAX_MS = DAY_MS;

/** Failures that happen before the CA is contacted, which makes a retry cheap. */
export const PREFLIGHT_CODES = [
  'certificate.noRecord',
  'certificate.dnsLookup',
  'certificate.wrongAddress',
  'certificate.portClosed',
] as const;
/** The first checks of a new domain can fail while the proxies still load it. They are not reported. */
export const QUIET_CHECKS = 2;
/** Failures that only a change of the settings or of the domain can fix. */
const SETUP_CODES = ['certificate.noProvider', 'certificate.reserved'] as const;
/** Failures that count against the rate limits of the CA. */
const REJECTION_CODES = [
  'certificate.validation',
  'certificate.rejected',
  'certificate.rateLimited',
] as const;

type FailureCode =
  | (typeof PREFLIGHT_CODES | typeof SETUP_CODES | typeof REJECTION_CODES)[number]
  | 'certificate.dnsUpdate'
  | 'certificate.dnsPropagation'
  | 'certificate.unavailable';

const PREFLIGHT_BACKOFF: BackoffPolicy = { baseMs: 1000, maxMs: 10 * MINUTE_MS };
const TRANSIENT_BACKOFF: BackoffPolicy = { baseMs: 5000, maxMs: HOUR_MS };
/** Allows at most five attempts in any hour, which is the limit of Let's Encrypt for failed validations. */
const REJECTION_BACKOFF = { baseMs: 5 * MINUTE_MS, maxMs: 12 * HOUR_MS, leastMaxMs: HOUR_MS } as const;

/** The result of a failed attempt. */
export interface AttemptFailure {
  readonly code: FailureCode;
  /** A failed check has `caDetail` if the CA could not validate the host either. */
  readonly params: Readonly<Record<string, string>>;
  /** The CA's `Retry-After`, as a delay. */
  readonly retryAfterMs?: number | undefined;
  /** The order cannot be completed any more. */
  readonly isOrderLost?: boolean;
}

export type ChallengeType = 'http-01' | 'dns-01';

export function challengeTypeOf(host: string, { dnsForAllHosts }: CertificateSettings): ChallengeType {
  return dnsForAllHosts || isWildcardHost(host) ? 'dns-01' : 'http-01';
}

/**
 * Returns the fields to store with a new certificate. The lifetime counts from now, because CAs backdate certificates.
 * @param random - a number in [0, 1), which spreads the renewals.
 */
export function afterIssuance(
  bundle: CertificateBundle,
  nowMs: number,
  random: number,
): PatchFields<Certificate> {
  const { min, max } = RENEWAL_FRACTION;
  const nextAttemptAtMs = nowMs + Math.ceil((bundle.notAfterMs - nowMs) * (min + (max - min) * random));
  const renewalPollAtMs = nextRenewalPollMs(bundle, nowMs);
  return { bundle, nextAttemptAtMs, renewalPollAtMs, failure: undefined, order: undefined };
}

/** Returns the fields to store after a failed attempt, with the time of the next one. */
export function afterFailure(
  certificate: Certificate,
  { code, params, retryAfterMs, isOrderLost = false }: AttemptFailure,
  context: { readonly nowMs: number; readonly random: number; readonly settingsRevision: number },
): PatchFields<Certificate> {
  const { nowMs, random, settingsRevision } = context;
  const { failure: previous, order } = certificate;
  const waitMs = retryAfterMs ?? (code === 'certificate.rateLimited' ? RATE_LIMIT_WAIT_MS : undefined);
  const failure = defined<CertificateFailure>({
    code,
    atMs: nowMs,
    attempts: (previous?.attempts ?? 0) + 1,
    ...rejectionFields(previous, { code, params }, nowMs),
    retryAtMs: waitMs === undefined ? undefined : nowMs + Math.ceil(Math.min(waitMs, RETRY_AFTER_MAX_MS)),
    settingsRevision,
  });
  const leftMs = (certificate.bundle?.notAfterMs ?? Infinity) - nowMs;
  const nextAttemptAtMs = Math.max(
    nowMs + Math.ceil(delayOf(failure, leftMs, random)),
    failure.retryAtMs ?? 0,
  );
  const isAbandoned = isOrderLost || (order !== undefined && nowMs - order.createdAtMs > ORDER_AGE_MAX_MS);
  return { failure, nextAttemptAtMs, ...(isAbandoned ? { order: undefined } : {}) };
}

/** Counts a rejection. A check that keeps failing in the same way keeps the CA's last message. */
function rejectionFields(
  previous: CertificateFailure | undefined,
  { code, params }: AttemptFailure,
  nowMs: number,
): Pick<CertificateFailure, 'params' | 'rejections' | 'rejectedAtMs'> {
  const { rejections = 0, rejectedAtMs } = previous ?? {};
  if (isAmong(REJECTION_CODES, code) || 'caDetail' in params) {
    return { params, rejections: rejections + 1, rejectedAtMs: nowMs };
  }
  const caDetail = previous?.code === code ? previous.params['caDetail'] : undefined;
  return { params: caDetail === undefined ? params : { ...params, caDetail }, rejections, rejectedAtMs };
}

/**
 * Whether to order although the check has failed. The CA may reach an address that the leader cannot (NAT without
 * hairpin), and no check may let a certificate expire. Such orders have their own backoff, while the checks continue.
 */
export function shouldOrderUnchecked(
  { bundle, failure, nextAttemptAtMs }: Certificate,
  { code }: AttemptFailure,
  nowMs: number,
): boolean {
  const { attempts = 0, rejections = 0, rejectedAtMs = -Infinity } = failure ?? {};
  if (bundle === undefined && (code !== 'certificate.portClosed' || attempts < QUIET_CHECKS)) {
    return false;
  }
  const { baseMs, leastMaxMs } = REJECTION_BACKOFF;
  const leftMs = (bundle?.notAfterMs ?? 0) - nowMs;
  const maxMs = leftMs > 0 ? Math.max(leastMaxMs, Math.min(DAY_MS, leftMs / 4)) : DAY_MS;
  const isRequested = nextAttemptAtMs === undefined;
  return isRequested || nowMs - rejectedAtMs >= backoffMs(Math.max(0, rejections - 1), { baseMs, maxMs });
}

/** The longest delay shrinks as the expiry approaches, so that a short-lived certificate gets several attempts. */
function delayOf({ code, attempts, rejections }: CertificateFailure, leftMs: number, random: number): number {
  if (isAmong(SETUP_CODES, code)) {
    return DAY_MS;
  }
  if (isAmong(REJECTION_CODES, code)) {
    const { baseMs, maxMs, leastMaxMs } = REJECTION_BACKOFF;
    const policy = { baseMs, maxMs: Math.max(leastMaxMs, Math.min(maxMs, leftMs / 4)) };
    return backoffMs(rejections - 1, policy, () => random);
  }
  const { baseMs, maxMs = Infinity } = isAmong(PREFLIGHT_CODES, code) ? PREFLIGHT_BACKOFF : TRANSIENT_BACKOFF;
  const limitMs = leftMs > 0 ? Math.max(MINUTE_MS, Math.min(maxMs, leftMs / 4)) : maxMs;
  return backoffMs(attempts - 1, { baseMs, maxMs: limitMs }, () => random);
}

export function isAmong(codes: readonly string[], code: string): boolean {
  return codes.includes(code);
}
