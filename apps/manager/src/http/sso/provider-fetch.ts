import type { CustomFetch } from 'openid-client';

import type { EgressPolicy } from '@skep/controlplane/notifications';
import { readBody, sendRequest } from '@skep/io/http';
import { SwarmError, errorMessage, isLoopbackHost } from '@skep/kernel';

const RESPONSE_BYTES_MAX = 1 << 20;
const TIMEOUT_MS = 10_000;

/** Returns the HTTP client for the identity provider. It follows no redirects, and limits time and size. */
export function providerFetch(ca: string | undefined, egress: EgressPolicy): CustomFetch {
  return async (address, { method, headers, body }) => {
    const url = new URL(address);
    if (egress.isBlocked(url.hostname) || (url.protocol !== 'https:' && !isLoopbackHost(url.hostname))) {
      throw new SwarmError(
        'failed_precondition',
        `requests to ${url.origin} are not allowed; the provider must use HTTPS, and must not be a cloud metadata service`,
      );
    }
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const form = body instanceof URLSearchParams ? body.toString() : undefined;
    try {
      const response = await sendRequest(url, {
        method,
        headers,
        body: form,
        ca,
        signal,
        lookup: egress.lookup,
      });
      const text = await readBody(response, RESPONSE_BYTES_MAX);
      if (text === undefined) {
        throw new Error('the response is larger than 1 MiB');
      }
      const fields = Object.entries(response.headers).filter(
        (field): field is [string, string] => typeof field[1] === 'string',
      );
      return new Response(text === '' ? null : text, { status: response.statusCode ?? 0, headers: fields });
    } catch (error) {
      const reason = signal.aborted ? `timed out after ${String(TIMEOUT_MS / 1000)}s` : errorMessage(error);
      // Node appends advice about its own flags to certificate errors.
      const remedy = /certificate/.test(reason) ? '; check the CA certificate in the settings' : '';
      throw new SwarmError(
        'failed_precondition',
        `request to ${url.host} failed: ${reason.split(';')[0] ?? ''}${remedy}`,
      );
    }
  };
}
