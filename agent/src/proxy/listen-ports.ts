import { createServer } from 'node:net';

import { errnoOf } from '@skep/io/fs';

import type { Listener, Listeners, ProxyAssignment } from './plan/proxy-input.ts';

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
  return { http: await find(settings.httpPort), https: await find(settings.httpsPort) };
}
