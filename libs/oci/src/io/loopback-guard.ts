import { lookup } from 'node:dns/promises';

import { SwarmError, isLoopbackHost } from '@skep/kernel';
import type { buildConnector } from 'undici';

async function isOnLoopback(hostname: string): Promise<boolean> {
  if (isLoopbackHost(hostname)) {
    return true;
  }
  const found = await lookup(hostname.replace(/^\[|\]$/g, ''), { all: true }).catch(() => []);
  return found.some(({ address }) => isLoopbackHost(address));
}

/**
 * Keeps a remote registry from sending this host to its own loopback, by a redirect or as its token service. `registry`
 * is `host[:port]`. The check comes before the connection, so the error does not reveal whether a port is open.
 */
export function guardLoopback(registry: string, connect: buildConnector.connector): buildConnector.connector {
  const own = registry.replace(/:\d+$/, '');
  const check = async (hostname: string): Promise<void> => {
    if (hostname !== own && (await isOnLoopback(hostname)) && !(await isOnLoopback(own))) {
      const message = `the registry ${registry} refers to the loopback address ${hostname}; this is only allowed for a registry on a loopback address`;
      throw new SwarmError('failed_precondition', message);
    }
  };
  return (target, callback) => {
    check(target.hostname)
      .then(() => connect(target, callback))
      .catch((error: unknown) => {
        callback(error as Error, null);
      });
  };
}
