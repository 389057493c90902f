import type { IncomingHttpHeaders } from 'node:http';
import type { LookupFunction } from 'node:net';

import { readBody, sendRequest } from '@skep/io/http';
import { SwarmError, errorMessage, tryParseJson } from '@skep/kernel';

import { isMetadataAddress, lookUpStorage } from './metadata-address.ts';

const TIMEOUT_MS = 10_000;
const RESPONSE_BYTES_MAX = 16 * 1024 * 1024;

export interface JsonRequest {
  readonly url: URL;
  readonly method?: 'GET' | 'POST' | 'PUT' | 'PATCH';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object | undefined;
  readonly ca?: string | undefined;
  /** Replaces the default lookup, which rejects only cloud metadata addresses. */
  readonly lookup?: LookupFunction | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface JsonResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Undefined if the body is not JSON. */
  readonly json: unknown;
}

export type SendJson = (request: JsonRequest) => Promise<JsonResponse>;

/**
 * Sends a request to the API of an external service, and returns a response of any status. Redirects are not followed,
 * so credentials never reach another host.
 * @throws SwarmError `unavailable` without a response.
 */
export const sendJson: SendJson = async ({
  url,
  method,
  headers,
  body,
  ca,
  lookup = lookUpStorage,
  signal,
}) => {
  if (isMetadataAddress(url.hostname)) {
    throw new SwarmError(
      'invalid_argument',
      `${url.hostname} is a cloud metadata service; use another address`,
    );
  }
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  try {
    const response = await sendRequest(url, {
      ...{ method, ca, lookup },
      headers: {
        accept: 'application/json',
        'user-agent': 'skep',
        ...(body && { 'content-type': 'application/json' }),
        ...headers,
      },
      body: body && JSON.stringify(body),
      signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
    });
    const text = await readBody(response, RESPONSE_BYTES_MAX);
    return { status: response.statusCode ?? 0, headers: response.headers, json: tryParseJson(text ?? '') };
  } catch (cause) {
    const message = timeout.aborted
      ? `${url.host} did not respond within ${String(TIMEOUT_MS / 1000)}s`
      : `cannot connect to ${url.host}: ${errorMessage(cause)}`;
    throw new SwarmError('unavailable', message, { cause });
  }
};

/** Shortens the message of a server, and removes its control characters. */
export const excerptOf = (text: string): string =>
  text
    .replace(/[\p{Cc}\s]+/gu, ' ')
    .trim()
    .slice(0, 200)
    .toWellFormed();
