import { request } from 'node:http';
import { json } from 'node:stream/consumers';

import { SwarmError } from '@skep/kernel';

const TIMEOUT_MS = 5000;

/** Routes that a host serves while no manager runs on it, so that none can verify a token. */
const BEFORE_CLUSTER: ReadonlySet<string> = new Set([
  'POST /init',
  'POST /join',
  'POST /unlock',
  'POST /restore',
]);

/**
 * A request to the host API acts as root. One that carries a token may do so only if the token is an administrator's.
 * @throws SwarmError `unauthenticated` or `permission_denied`.
 */
export async function assertTokenMayUseHost(
  route: string,
  authorization: string | undefined,
  managerSocket: string,
): Promise<void> {
  if (authorization === undefined || route === 'GET /info') {
    return;
  }
  const me = await getMe(authorization, managerSocket).catch(() => undefined);
  if (me?.status === 401) {
    throw new SwarmError('unauthenticated', 'the API token is not valid');
  }
  if (me?.status !== 200) {
    if (BEFORE_CLUSTER.has(route)) {
      return;
    }
    throw new SwarmError(
      'permission_denied',
      'no manager on this host can verify the token; omit it to act as root',
    );
  }
  if (me.role !== 'admin') {
    throw new SwarmError('permission_denied', 'this request acts on the host and requires the admin role');
  }
}

function getMe(
  authorization: string,
  socketPath: string,
): Promise<{ readonly status: number | undefined; readonly role: unknown }> {
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    request({ socketPath, path: '/api/v1/me', headers: { authorization }, signal }, (response) => {
      json(response).then((body) => {
        resolve({ status: response.statusCode, role: (body as { role?: unknown } | null)?.role });
      }, reject);
    })
      .on('error', reject)
      .end();
  });
}
