import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';

import { plainAddress } from '@skep/kernel';
import { isPrivateHost } from '@skep/model/domain-name';
import { isPublicAddress } from '@skep/model/node-addresses';

const MALFORMED = 'invalid';

/** The two ends of the connection that carries a request. */
interface Peers {
  readonly localAddress?: string | undefined;
  readonly remoteAddress?: string | undefined;
}

/** Returns the name in a Host header, without port and brackets. */
export function nameOfHost(host = ''): string {
  const match = /^(?:\[([^\]]*)\]|([^:]*))(?::\d*)?$/.exec(host);
  return match === null ? MALFORMED : (match[1] ?? match[2] ?? '').toLowerCase().replace(/\.$/, '');
}

/** Returns the names or addresses in a list header. Some proxies add a port. */
const entriesOf = (value: string | string[] = ''): string[] =>
  String(value)
    .split(',')
    .map((entry) => entry.trim())
    .map((entry) => plainAddress(isIP(entry) === 0 ? nameOfHost(entry) : entry));

/**
 * Reports whether the headers of a request show that it may come from the internet. A proxy can omit the client's
 * address or pass on a forged one, so a public host name counts regardless of that address. The exception is a direct
 * connection from another machine to the manager's own host name.
 */
export function suggestsInternet(headers: IncomingHttpHeaders, peers: Peers, hostname: string): boolean {
  const clients = [headers['x-forwarded-for'], headers['x-real-ip']].flatMap((value) => entriesOf(value));
  const host = nameOfHost(headers.host);
  const isDirect = host === hostname.toLowerCase() && peers.remoteAddress !== peers.localAddress;
  const hosts = [...(isDirect ? [] : [host]), ...entriesOf(headers['x-forwarded-host'])];
  return (
    clients.some(isPublicAddress) ||
    hosts.some((name) =>
      isIP(name) === 0 ? name === MALFORMED || !isPrivateHost(name) : isPublicAddress(name),
    )
  );
}
