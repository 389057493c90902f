import { AsyncLocalStorage } from 'node:async_hooks';

import { readBody, sendRequest } from '@skep/io/http';
import { parseRetryAfter } from '@skep/io/retry-after';
import { VERSION, isRecord, tryParseJson } from '@skep/kernel';

import type { NetworkContext } from '../certificate-ports.ts';
import { IssuanceError, detailOf } from '../issuance-error.ts';

const TIMEOUT_MS = 30_000;
const BODY_BYTES_MAX = 256 * 1024;
const PROBLEM_PREFIX = 'urn:ietf:params:acme:error:';
/** Problems that a retry can fix. `orderNotReady` occurs when the previous leader has just finalized the order. */
const TRANSIENT_PROBLEMS: ReadonlySet<string> = new Set(['badNonce', 'orderNotReady', 'serverInternal']);

/** An error response of the CA (RFC 8555, section 6.7). */
export class AcmeProblem extends IssuanceError {
  readonly status: number;
  /** The error type without its URN prefix, such as `rateLimited`. */
  readonly type: string;
  /** The CA objects to the request itself, so a different request may succeed at once. */
  readonly isClientError: boolean;

  constructor(status: number, body: unknown, retryAfterMs: number | undefined) {
    const type = problemTypeOf(body);
    const isRateLimit = status === 429 || type === 'rateLimited';
    const isTransient = status >= 500 || type === '' || TRANSIENT_PROBLEMS.has(type);
    const detail =
      isRecord(body) && typeof body['detail'] === 'string' ? body['detail'] : `HTTP status ${String(status)}`;
    super({
      code: isRateLimit
        ? 'certificate.rateLimited'
        : isTransient
          ? 'certificate.unavailable'
          : 'certificate.rejected',
      params: { detail: detailOf(detail) },
      retryAfterMs: isRateLimit || status === 503 ? retryAfterMs : undefined,
    });
    this.status = status;
    this.type = type;
    this.isClientError = status < 500 && !isRateLimit;
  }
}

function problemTypeOf(body: unknown): string {
  const type = isRecord(body) ? body['type'] : undefined;
  return typeof type === 'string' && type.startsWith(PROBLEM_PREFIX) ? type.slice(PROBLEM_PREFIX.length) : '';
}

/** The context of one call to the ACME library. */
export interface AcmeCall extends NetworkContext {
  /** The `Retry-After` of the latest response. */
  retryAfterMs?: number | undefined;
}

/** Passes the context through the library, which has one HTTP client for the entire process. */
export const currentCall: AsyncLocalStorage<AcmeCall> = new AsyncLocalStorage();

interface AdapterRequest {
  readonly url?: string | undefined;
  readonly method?: string | undefined;
  readonly data?: unknown;
}

interface AdapterResponse<C> {
  readonly status: number;
  readonly statusText: string;
  readonly headers: Record<string, string>;
  readonly data: string;
  readonly config: C;
}

/**
 * The HTTP adapter for the ACME library. The library's own adapter has no timeout or cancellation, waits for
 * `Retry-After` in memory, and drops the type of an error. Errors of this adapter pass through the library unchanged.
 */
export async function acmeAdapter<C extends AdapterRequest>(config: C): Promise<AdapterResponse<C>> {
  const call = currentCall.getStore();
  const url = new URL(config.url ?? '');
  if (call === undefined || url.protocol !== 'https:') {
    throw new Error(`ACME requires HTTPS, but the CA named ${url.origin}`);
  }
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const body = typeof config.data === 'string' ? config.data : undefined;
  const failed = (error: unknown): never => {
    throw new Error(`${url.host}: ${timeout.aborted ? 'the request timed out after 30s' : detailOf(error)}`);
  };
  const response = await sendRequest(url, {
    method: config.method?.toUpperCase(),
    headers: {
      'user-agent': `skep/${VERSION} node-acme-client`,
      ...(body === undefined ? {} : { 'content-type': 'application/jose+json' }),
    },
    body,
    ca: call.settings.caPem,
    signal: AbortSignal.any([call.signal, timeout]),
  }).catch(failed);
  const data =
    (await readBody(response, BODY_BYTES_MAX).catch(failed)) ?? failed('the response is too large');
  const { statusCode: status = 0, headers } = response;
  const delayMs = parseRetryAfter(headers['retry-after'], Date.now());
  // A delay of zero must not replace the caller's own backoff.
  call.retryAfterMs = delayMs === 0 ? undefined : delayMs;
  // The library repeats a request with the new nonce.
  if (status >= 300 && problemTypeOf(tryParseJson(data)) !== 'badNonce') {
    throw new AcmeProblem(status, tryParseJson(data), call.retryAfterMs);
  }
  const texts = Object.entries(headers).map(([name, value]) => [name, String(value)] as const);
  return { status, statusText: '', headers: Object.fromEntries(texts), data, config };
}
