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
 * SSRF guard: keeps a remote registry from directing this host to a loopback address, through a redirect or a token
 * service URL. `registry` is `host[:port]`. The check precedes the connection, so the error does not reveal whether a
 * port is open.
 */
export function guardLoopback(registry: string): (hostname: string) => Promise<void> {
  const registryHost = registry.replace(/:\d+$/, '');
  return async (hostname) => {
    if (hostname !== registryHost && (await isOnLoopback(hostname)) && !(await isOnLoopback(registryHost))) {
      const message = `the registry ${registry} refers to the loopback address ${hostname}; this is only allowed for a registry on a loopback address`;
      throw new SwarmError('failed_precondition', message);
    }
  };
}
