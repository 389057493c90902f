import { lookup } from 'node:dns/promises';

import { SwarmError, isLoopbackHost } from '@skep/kernel';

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
export function guardLoopback(registry: string): (hostname: string) => Promise<void> {
  const own = registry.replace(/:\d+$/, '');
  return async (hostname) => {
    if (hostname !== own && (await isOnLoopback(hostname)) && !(await isOnLoopback(own))) {
      const message = `the registry ${registry} refers to the loopback address ${hostname}; this is only allowed for a registry on a loopback address`;
      throw new SwarmError('failed_precondition', message);
    }
  };
}
