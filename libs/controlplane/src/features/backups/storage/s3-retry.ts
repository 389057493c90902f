import { errnoOf } from '@skep/io/fs';
import { parseRetryAfter } from '@skep/io/retry-after';
import { backoffMs } from '@skep/kernel';

/** With these limits the delays add up to between 32 and 64 seconds. */
export const ATTEMPTS_MAX = 8;
const FIRST_DELAY_MS = 500;
const RETRY_AFTER_MAX_MS = 60_000;

const TRANSIENT_STATUSES = new Set([408, 429, 500, 502, 503, 504]);
/** S3 sends these with status 400 or 409. `BadDigest` means that the body was corrupted in transit. */
const TRANSIENT_CODES = new Set(['RequestTimeout', 'BadDigest', 'OperationAborted']);
/** Certificate errors and unknown host names are absent: a retry does not fix them. */
const TRANSIENT_ERRNOS = new Set([
  'EAI_AGAIN',
  'ECONNABORTED',
  'ECONNREFUSED',
  'ECONNRESET',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'EPIPE',
  'ETIMEDOUT',
]);

export const isTransientResponse = (status: number, code: string): boolean =>
  TRANSIENT_STATUSES.has(status) || (status >= 400 && TRANSIENT_CODES.has(code));

export const isTransientError = (error: unknown): boolean => TRANSIENT_ERRNOS.has(errnoOf(error));

/** Exponential backoff with jitter after attempt `attempt` (from 1). `Retry-After`, in seconds or as a date, is the minimum. */
export function retryDelayMs(attempt: number, retryAfter: string | undefined, nowMs: number): number {
  const delayMs = backoffMs(attempt - 1, { baseMs: FIRST_DELAY_MS }, Math.random);
  return Math.max(delayMs, Math.min(parseRetryAfter(retryAfter, nowMs) ?? 0, RETRY_AFTER_MAX_MS));
}
