import { buffer } from 'node:stream/consumers';

import type { ForwardedResponse, ForwardedRequest } from '@skep/controlplane';
import { sendRequest } from '@skep/io/http';
import { SwarmError } from '@skep/kernel';

import { NO_PRINCIPAL, PRINCIPAL_HEADER, Principal, formatPrincipal } from '../access/principal.ts';
import { FORWARD_KEY, FORWARD_KEY_HEADER, FROM_HEADER } from '../request/request-context.ts';

const RESPONSE_TIMEOUT_MS = 30_000;

/**
 * Handles a request that a follower forwarded by replaying it on this manager's local socket. It passes through the
 * same pipeline as any other request, with the principal that the follower authenticated.
 */
export async function handleForwarded(
  socketPath: string,
  forwarded: ForwardedRequest,
): Promise<ForwardedResponse> {
  const { method, path, headers, body, principal } = forwarded;
  const isAllowed = path.startsWith('/api/v1/') || path.startsWith('/internal/v1/');
  if (!isAllowed) {
    throw new SwarmError('invalid_argument', `the path ${path} cannot be forwarded`);
  }
  const response = await sendRequest(
    { socketPath, path },
    {
      method,
      body,
      idleTimeout: {
        ms: RESPONSE_TIMEOUT_MS,
        error: () => new SwarmError('deadline_exceeded', 'the request to the leader timed out'),
      },
      headers: {
        [FROM_HEADER]: 'unknown',
        ...headers,
        [FORWARD_KEY_HEADER]: FORWARD_KEY,
        [PRINCIPAL_HEADER]:
          principal === undefined ? NO_PRINCIPAL : formatPrincipal(Principal.parse(principal)),
        ...(body === undefined ? {} : { 'content-length': String(body.byteLength) }),
      },
    },
  );
  return {
    status: response.statusCode ?? 500,
    headers: flatten(response.headers),
    body: new Uint8Array(await buffer(response)),
  };
}

function flatten(headers: Readonly<Record<string, string | string[] | undefined>>): Record<string, string> {
  const flat: Record<string, string> = {};
  for (const [name, value] of Object.entries(headers)) {
    const first = Array.isArray(value) ? value[0] : value;
    if (first !== undefined) {
      flat[name] = first;
    }
  }
  return flat;
}
