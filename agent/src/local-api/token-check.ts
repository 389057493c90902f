import { json } from 'node:stream/consumers';

import { sendRequest } from '@skep/io/http';
import { SwarmError, stringAt } from '@skep/kernel';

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

async function getMe(
  authorization: string,
  socketPath: string,
): Promise<{ readonly status: number | undefined; readonly role: string | undefined }> {
  const response = await sendRequest(
    { socketPath, path: '/api/v1/me' },
    { headers: { authorization }, signal: AbortSignal.timeout(TIMEOUT_MS), keepAlive: true },
  );
  return { status: response.statusCode, role: stringAt(await json(response), 'role') };
}
