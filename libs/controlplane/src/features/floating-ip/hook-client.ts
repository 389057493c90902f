import { SwarmError, isRecord, tryParseJson } from '@skep/kernel';
import { SERVER_ID_LABEL, SERVER_ID_PLACEHOLDER, type FloatingIpHook } from '@skep/model/floating-ip';

import { DEFAULT_EGRESS, callUrl } from '../notifications/index.ts';

const TIMEOUT_MS = 10_000;
/** A status response can include the entire description of a server. */
const RESPONSE_CHARS_MAX = 256 * 1024;
const SERVER_ID_LENGTH_MAX = 128;

const RENEW_TOKEN = 'set the floating IP again, with a token that may read and assign it';
const REMEDIES = {
  401: RENEW_TOKEN,
  403: RENEW_TOKEN,
  404: `check the URLs of the hook, and the node labels ${SERVER_ID_LABEL}`,
};

/** The provider's API. Both methods reject with a message for the user, which never contains the token. */
export interface HookClient {
  /** Returns the ID of the server to which the address is assigned, or null if there is none. */
  read(hook: FloatingIpHook, token: string): Promise<string | null>;
  assign(hook: FloatingIpHook, token: string, serverId: string): Promise<void>;
}

export const httpHookClient: HookClient = {
  async read(hook, token) {
    return serverIdIn(await request(hook, token, hook.statusUrl), hook.statusField);
  },
  async assign(hook, token, serverId) {
    const fill = (template: string): string => template.replaceAll(SERVER_ID_PLACEHOLDER, serverId);
    await request(hook, token, fill(hook.assignUrl), fill(hook.assignBody));
  },
};

function request({ caPem }: FloatingIpHook, token: string, url: string, body?: string): Promise<string> {
  const headers = { authorization: `Bearer ${token}`, accept: 'application/json' };
  const content =
    body === undefined
      ? { method: 'GET' as const, headers }
      : {
          method: 'POST' as const,
          body,
          headers: {
            ...headers,
            'content-type': 'application/json',
            'content-length': String(Buffer.byteLength(body)),
          },
        };
  return callUrl(
    {
      ...content,
      url,
      host: new URL(url).host,
      ca: caPem,
      remedies: REMEDIES,
      secrets: [token],
      responseCharsMax: RESPONSE_CHARS_MAX,
    },
    { egress: DEFAULT_EGRESS, timeoutMs: TIMEOUT_MS },
  );
}

/** A null on the path means that the address is not assigned. A missing field is an error, or a typo would cause moves. */
function serverIdIn(text: string, path: string): string | null {
  let value: unknown = tryParseJson(text);
  for (const key of path.split('.')) {
    if (value !== null) {
      value = isRecord(value) && Object.hasOwn(value, key) ? value[key] : undefined;
    }
  }
  if (value === null || value === '') {
    return null;
  }
  if (typeof value !== 'string' && typeof value !== 'number') {
    throw new SwarmError(
      'failed_precondition',
      `the status response has no server ID at ${path}: check the status URL and field of the hook`,
    );
  }
  return String(value).slice(0, SERVER_ID_LENGTH_MAX);
}
