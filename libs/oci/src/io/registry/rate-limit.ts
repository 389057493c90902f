import { parseRetryAfter } from '@skep/io/retry-after';
import { sleep } from '@skep/io/timers';
import { backoffMs } from '@skep/kernel';
import { discard, headerOf, rateLimitError, type RegistryResponse } from './registry-response.ts';

export interface RegistryTimeouts {
  /** Timeout for the response headers. */
  readonly responseMs: number;
  /** Timeout for the response to an upload. Some registries copy or scan the content first. */
  readonly uploadResponseMs: number;
  /** Longest wait for a rate limit. A longer one fails the request with the retry time. */
  readonly rateLimitWaitMs: number;
}

export const DEFAULT_TIMEOUTS: RegistryTimeouts = {
  responseMs: 60_000,
  uploadResponseMs: 30 * 60_000,
  rateLimitWaitMs: 60_000,
};

const ATTEMPTS_MAX = 4;
const BACKOFF_BASE_MS = 1_000;
/** Upper bound for remembering a rate limit, because it may be lifted early. */
const LIMIT_TTL_MAX_MS = 10 * 60_000;

/** Tracks the active rate limits of registries. All transfers of a host share one instance. */
export class RegistryRateLimits {
  readonly #endsMs = new Map<string, number>();

  /** Returns the remaining time of the limit for a key (`account@host`). */
  remainingMs(key: string, nowMs: number): number {
    const remainingMs = Math.max((this.#endsMs.get(key) ?? 0) - nowMs, 0);
    if (remainingMs === 0) {
      this.#endsMs.delete(key);
    }
    return remainingMs;
  }

  record(key: string, endMs: number): void {
    this.#endsMs.set(key, endMs);
  }
}

interface RateLimitedRequest {
  readonly registry: string;
  readonly key: string;
  readonly signal: AbortSignal | undefined;
  readonly send: () => Promise<RegistryResponse>;
  readonly rateLimits: RegistryRateLimits;
  readonly waitMaxMs: number;
}

/**
 * Sends a request, and retries after a 429, or a 503 with Retry-After, if the delay is short. Waits first for a rate
 * limit that another request hit.
 * @throws SwarmError `resource_exhausted` while a long rate limit is active.
 */
export async function retryOnRateLimit(request: RateLimitedRequest): Promise<RegistryResponse> {
  const { registry, key, signal, rateLimits, waitMaxMs } = request;
  for (let attempt = 1; ; attempt += 1) {
    const remainingMs = rateLimits.remainingMs(key, Math.floor(performance.now()));
    if (remainingMs > waitMaxMs) {
      throw rateLimitError(`the rate limit of the registry ${registry} was exceeded`, remainingMs);
    }
    if (remainingMs > 0) {
      await sleep(remainingMs, { signal });
    }
    const response = await request.send();
    const isLimit = response.status === 429;
    if (!isLimit && response.status !== 503) {
      return response;
    }
    const retryAfterMs = parseRetryAfter(headerOf(response, 'retry-after'), Date.now());
    if (isLimit && retryAfterMs !== undefined) {
      rateLimits.record(key, Math.floor(performance.now()) + Math.min(retryAfterMs, LIMIT_TTL_MAX_MS));
    }
    const waitMs =
      retryAfterMs ??
      (isLimit ? backoffMs(attempt - 1, { baseMs: BACKOFF_BASE_MS }) : Number.POSITIVE_INFINITY);
    if (attempt === ATTEMPTS_MAX || waitMs > waitMaxMs) {
      return response;
    }
    await discard(response);
    await sleep(waitMs, { signal });
  }
}
