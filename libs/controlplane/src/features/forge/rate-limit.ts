import { parseRetryAfter } from '@skep/io/retry-after';
import { SwarmError, isSwarmError } from '@skep/kernel';

import type { JsonResponse } from '../../transport/json-request.ts';

const DELAY_MS_MIN = 1000;
/** The longest window of any forge is one hour. The bound keeps a wrong header from stopping the client for longer. */
const DELAY_MS_MAX = 3_660_000;
const BACKOFF_MS = 60_000;
/** A smaller reset value is a number of seconds, as some proxies send it, and not a Unix time. */
const UNIX_TIME_MIN = 1e9;

type Headers = JsonResponse['headers'];

export function numberHeader(headers: Headers, name: string): number | undefined {
  const value = headers[name];
  return typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : undefined;
}

export const isQuotaUsed = (headers: Headers): boolean =>
  (numberHeader(headers, 'x-ratelimit-remaining') ?? numberHeader(headers, 'ratelimit-remaining')) === 0;

/** GitHub reports both a rate limit and a missing permission with 403. */
export const isRateLimited = ({ status, headers }: JsonResponse, message: string): boolean =>
  status === 429 ||
  (status === 403 &&
    (headers['retry-after'] !== undefined ||
      isQuotaUsed(headers) ||
      // oxlint-disable-next-line skep/no-text-matching -- only the message identifies some secondary limits
      /rate limit|abuse detection/i.test(message)));

/** Returns how long to send nothing. Without a header, the delay doubles with each consecutive rejection. */
export function delayMsOf(headers: Headers, nowMs: number, rejections: number): number {
  // The server's own time makes the delay independent of clock skew.
  const serverMs = Date.parse(headers.date ?? '') || nowMs;
  const delays = [parseRetryAfter(headers['retry-after'], serverMs), resetMs(headers, serverMs)].filter(
    (each) => each !== undefined,
  );
  const delayMs = delays.length > 0 ? Math.max(...delays) : BACKOFF_MS * 2 ** rejections;
  return Math.min(Math.max(delayMs, DELAY_MS_MIN), DELAY_MS_MAX);
}

function resetMs(headers: Headers, serverMs: number): number | undefined {
  const reset = numberHeader(headers, 'x-ratelimit-reset') ?? numberHeader(headers, 'ratelimit-reset');
  const remaining =
    numberHeader(headers, 'x-ratelimit-remaining') ?? numberHeader(headers, 'ratelimit-remaining');
  // With quota left, the header describes another limit than the one that rejected the request.
  if (reset === undefined || (remaining ?? 0) > 0) {
    return undefined;
  }
  return reset * 1000 - (reset < UNIX_TIME_MIN ? 0 : serverMs);
}

export const rateLimitError = (host: string, retryAtMs: number): SwarmError =>
  new SwarmError(
    'resource_exhausted',
    `the API rate limit of ${host} is exceeded; requests resume at ${new Date(retryAtMs).toISOString()}`,
    { details: { retryAtMs } },
  );

/** Returns the wall-clock time at which a rate limit ends, or undefined for any other error. */
export function retryAtMsOf(error: unknown): number | undefined {
  const retryAtMs = isSwarmError(error, 'resource_exhausted') ? error.details['retryAtMs'] : undefined;
  return typeof retryAtMs === 'number' ? retryAtMs : undefined;
}
