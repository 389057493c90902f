import type { z } from 'zod';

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

export interface AcmeResponse {
  readonly status: number;
  readonly text: string;
  readonly location: string | undefined;
  readonly nonce: string | undefined;
  readonly retryAfterMs: number | undefined;
}

/** An error response of the CA (RFC 8555, section 6.7). */
export class AcmeProblem extends IssuanceError {
  readonly status: number;
  /** The error type without its URN prefix, such as `rateLimited`. */
  readonly type: string;
  /** The CA objects to the request itself, so a different request may succeed at once. */
  readonly isClientError: boolean;
  /** A nonce for the next attempt. */
  readonly nonce: string | undefined;

  constructor({ status, text, nonce, retryAfterMs }: AcmeResponse) {
    const body = tryParseJson(text);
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
    this.nonce = nonce;
    this.isClientError = status < 500 && !isRateLimit;
  }
}

function problemTypeOf(body: unknown): string {
  const type = isRecord(body) ? body['type'] : undefined;
  return typeof type === 'string' && type.startsWith(PROBLEM_PREFIX) ? type.slice(PROBLEM_PREFIX.length) : '';
}

/** Sends one request to the CA. @throws AcmeProblem for an error response. */
export async function sendAcmeRequest(
  address: string,
  { settings, signal }: NetworkContext,
  { method = 'GET', body }: { readonly method?: 'GET' | 'HEAD' | 'POST'; readonly body?: string } = {},
): Promise<AcmeResponse> {
  const url = new URL(address);
  if (url.protocol !== 'https:') {
    throw new Error(`ACME requires HTTPS, but the CA named ${url.origin}`);
  }
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  const failed = (error: unknown): never => {
    throw new Error(`${url.host}: ${timeout.aborted ? 'the request timed out after 30s' : detailOf(error)}`);
  };
  const incoming = await sendRequest(url, {
    method,
    headers: {
      'user-agent': `skep/${VERSION}`,
      ...(body === undefined ? {} : { 'content-type': 'application/jose+json' }),
    },
    body,
    ca: settings.caPem,
    signal: AbortSignal.any([signal, timeout]),
  }).catch(failed);
  const { statusCode: status = 0, headers } = incoming;
  const delayMs = parseRetryAfter(headers['retry-after'], Date.now());
  const response: AcmeResponse = {
    status,
    text: (await readBody(incoming, BODY_BYTES_MAX).catch(failed)) ?? failed('the response is too large'),
    location: headers.location,
    nonce: headers['replay-nonce']?.toString(),
    // A delay of zero must not replace the caller's own backoff.
    retryAfterMs: delayMs === 0 ? undefined : delayMs,
  };
  if (status >= 300) {
    throw new AcmeProblem(response);
  }
  return response;
}

/** Validates a JSON response. `resource` names it in the error message. */
export function parseResponse<T>(schema: z.ZodType<T>, { text }: AcmeResponse, resource: string): T {
  const parsed = schema.safeParse(tryParseJson(text));
  if (!parsed.success) {
    throw new Error(`the CA returned an invalid ACME ${resource}`);
  }
  return parsed.data;
}
