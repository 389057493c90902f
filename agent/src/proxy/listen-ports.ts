import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

import { errnoOf } from '@skep/io/fs';

import type { Listener, Listeners, ProxyAssignment } from './plan/proxy-input.ts';

/** Above the ephemeral ports of Linux, so that no outgoing connection takes the port before HAProxy binds it. */
const STANDBY_PORTS = [61_000, 65_000] as const;

export function mayListenOn({ httpPort, httpsPort }: ProxyAssignment['settings'], port: number): boolean {
  return port === httpPort || port === httpsPort || port >= STANDBY_PORTS[0];
}

/** Returns the error code of binding a port, or an empty string if it is free. */
function tryBind(host: string, port: number): Promise<string> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error) => resolve(errnoOf(error)));
    server.listen({ host, port, ipv6Only: host === '::' }, () => server.close(() => resolve('')));
  });
}

async function probe(port: number): Promise<Listener | undefined> {
  const [ipv4, ipv6] = [await tryBind('0.0.0.0', port), await tryBind('::', port)];
  return ipv4 !== '' || ipv6 === 'EADDRINUSE' ? undefined : { port, hasIpv6: ipv6 === '' };
}

/** Keeps its port unless a service wants it. Returns undefined if a few random ones are in use. */
async function findStandby(
  taken: ReadonlySet<number>,
  held: Listener | undefined,
): Promise<Listener | undefined> {
  if (held !== undefined && !taken.has(held.port)) {
    return held;
  }
  for (const port of Array.from({ length: 10 }, () => randomInt(...STANDBY_PORTS))) {
    if (!taken.has(port) && (await tryBind('127.0.0.1', port)) === '') {
      return { port, hasIpv6: (await tryBind('::1', port)) === '' };
    }
  }
  return undefined;
}

/**
 * Returns the ports that the proxy can use: those that it holds, and those that are free. A port that a service
 * publishes is not free, even while its task is still starting.
 */
export async function findListeners(
  { settings, publishedPorts }: ProxyAssignment,
  held: Listeners | undefined,
): Promise<Listeners> {
  const find = async (port: number): Promise<Listener | undefined> =>
    [held?.http, held?.https].find((listener) => listener?.port === port) ??
    (publishedPorts.has(port) ? undefined : await probe(port));
  const [http, https] = [await find(settings.httpPort), await find(settings.httpsPort)];
  const taken = new Set([...publishedPorts, settings.httpPort, settings.httpsPort]);
  return { http, https, standby: https && (await findStandby(taken, held?.standby)) };
}
