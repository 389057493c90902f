import type { Client } from '@skep/contract';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

import { note } from '../terminal/output.ts';
import type { Target } from './target.ts';

const HOST_CALLS = ['local', 'localFile', 'engine', 'engineStream', 'engineUpgrade'] as const;

type HostConnection = { readonly target: Target; readonly client: Client } & Readonly<
  Record<(typeof HOST_CALLS)[number], (...args: never[]) => Promise<unknown>>
>;

/** Requests that arrive while the host runs no manager that could verify a token. */
const BEFORE_CLUSTER = /^\/local\/v1\/(?:init|join|unlock|restore)\b/;

/**
 * The host API and the Docker Engine API act as root. When the user gives a token on the local socket, the returned
 * connection calls them only if it is the token of an administrator.
 */
export function withTokenCheck<C extends HostConnection>(connection: C): C {
  const { target, client } = connection;
  if (target.kind !== 'socket' || target.token === undefined) {
    return connection;
  }
  const checked = HOST_CALLS.map((name) => {
    const call = async (...args: never[]): Promise<unknown> => {
      const path = String(name === 'local' ? args[1] : args[0]);
      if (path !== '/local/v1/info') {
        await assertAdmin(client, BEFORE_CLUSTER.test(path));
      }
      return connection[name](...args);
    };
    return [name, call] as const;
  });
  return { ...connection, ...Object.fromEntries(checked) };
}

async function assertAdmin(client: Client, isBeforeCluster: boolean): Promise<void> {
  const me = await client.call('getMe', {}).catch((error: unknown) => {
    if (isSwarmError(error, 'unauthenticated')) {
      throw error;
    }
    if (!isBeforeCluster) {
      throw new SwarmError(
        'permission_denied',
        `this host cannot verify the token; omit --token and SKEP_TOKEN to act as root (${errorMessage(error)})`,
      );
    }
    note('The token is ignored, because no manager on this host can verify it.');
  });
  if (me !== undefined && me.role !== 'admin') {
    throw new SwarmError(
      'permission_denied',
      `this command acts on the host and requires the admin role; token ${me.name} has the ${me.role} role`,
    );
  }
}
