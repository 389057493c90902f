import type { PoolResponse } from '@skep/io/http-pool';
import { parseRetryAfter } from '@skep/io/retry-after';
import { SwarmError, formatDurationMs, isRecord, stringAt, tryParseJson } from '@skep/kernel';

const ERROR_BODY_BYTES_MAX = 16 * 1024;

export interface RegistryResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: PoolResponse['body'];
}

/** Returns the first value of a header. */
export function headerOf(response: RegistryResponse, name: string): string | undefined {
  const value = response.headers[name];
  return Array.isArray(value) ? value[0] : value;
}

/** Drains a body, so that the connection can be reused. */
export async function discard(response: RegistryResponse): Promise<void> {
  await response.body.dump();
}

/** Reads a body into memory. Throws `too_large` beyond `bytesMax`. */
export async function readBody(response: RegistryResponse, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response.body as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > bytesMax) {
      response.body.destroy();
      throw new SwarmError('too_large', `the registry response is larger than ${String(bytesMax)} bytes`);
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** Converts an error response to a SwarmError with the registry's message. */
export async function toError(response: RegistryResponse, what: string): Promise<SwarmError> {
  const text = (await readBody(response, ERROR_BODY_BYTES_MAX).catch(() => Buffer.alloc(0))).toString();
  const reason = errorReason(text) ?? `status ${String(response.status)}`;
  const message = `${what}: ${reason}`;
  const details = { status: response.status };
  switch (response.status) {
    case 401:
      return new SwarmError('unauthenticated', message, { details });
    case 403:
      return new SwarmError('permission_denied', message, { details });
    case 404:
      return new SwarmError('not_found', message, { details });
    case 413:
      return new SwarmError('too_large', message, { details });
    case 429:
      return rateLimitError(message, parseRetryAfter(headerOf(response, 'retry-after'), Date.now()));
    default:
      return new SwarmError(response.status >= 500 ? 'unavailable' : 'failed_precondition', message, {
        details,
      });
  }
}

export function rateLimitError(message: string, retryAfterMs: number | undefined): SwarmError {
  if (retryAfterMs === undefined) {
    return new SwarmError('resource_exhausted', message, { temporary: false });
  }
  const retryAfterSeconds = Math.ceil(retryAfterMs / 1000);
  return new SwarmError(
    'resource_exhausted',
    `${message}; try again in ${formatDurationMs(retryAfterSeconds * 1000)}`,
    {
      temporary: false,
      details: { retryAfterSeconds },
    },
  );
}

/** Returns the first error in an error body of the distribution spec. */
function errorReason(text: string): string | undefined {
  // Proxies and some registries do not use the spec's format.
  const body = tryParseJson(text);
  const first: unknown = isRecord(body) && Array.isArray(body['errors']) ? body['errors'][0] : undefined;
  const parts = ['code', 'message'].flatMap((key) => stringAt(first, key) ?? []);
  return parts.length === 0 ? undefined : parts.join(': ').slice(0, 500);
}
