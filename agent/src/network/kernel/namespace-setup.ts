import { writeFileSync } from 'node:fs';

import { ERRNO } from '@skep/io/libc/errno';
import { SwarmError, isSwarmError, requireIp, type IpAddress, type IpFamily } from '@skep/kernel';

import { freshProc } from '../../process/fresh-proc.ts';
import type { DnsSockets } from '../dns/dns-server.ts';
import { EMBEDDED_DNS_ADDRESS } from '../dns/resolv-conf.ts';
import { runChecked } from './checked-child.ts';
import { closeFd, openSocket } from './libc.ts';
import { NetlinkSocket } from './netlink-socket.ts';
import type { NetlinkRequest } from './netlink.ts';
import { redirectPorts, type RedirectMode } from './port-redirect.ts';

/** Name of the nft table in containers' namespaces. */
const DNS_TABLE = 'skep_dns';
const DNS_PORT_FIRST = 65_053;
const DNS_PORT_LAST = 65_152;

/** Sysctls of each new namespace, as in Docker: any user may bind low ports and ping. */
const NAMESPACE_SYSCTLS: readonly (readonly [string, string])[] = [
  ['ipv6/conf/default/disable_ipv6', '1'],
  ['ipv4/ip_unprivileged_port_start', '0'],
  ['ipv4/ping_group_range', '0 2147483647'],
];

/** Sets the default sysctls in the calling thread's namespace. */
export function setNamespaceSysctls(): void {
  const proc = freshProc();
  for (const [path, value] of NAMESPACE_SYSCTLS) {
    try {
      writeFileSync(`${proc}/sys/net/${path}`, value);
    } catch {
      // The kernel lacks this sysctl, for example without IPv6.
    }
  }
}

/** Sets sysctls, relative to /proc/sys/net, in the calling thread's namespace. A missing one is an error. */
export function setSysctls(sysctls: readonly (readonly [path: string, value: string])[]): void {
  if (sysctls.length === 0) {
    return;
  }
  const proc = freshProc();
  for (const [path, value] of sysctls) {
    try {
      writeFileSync(`${proc}/sys/net/${path}`, value);
    } catch (cause) {
      const { code = 'error' } = cause as NodeJS.ErrnoException;
      throw new SwarmError(
        'invalid_argument',
        `cannot set sysctl net.${path.replaceAll('/', '.')}=${value} (${code}); check its name and value`,
        { cause },
      );
    }
  }
}

/** The embedded DNS inside a container's namespace. */
export interface NamespaceDns {
  readonly sockets: DnsSockets;
  /** Redirects port 53 to the sockets. Call it once. They receive no queries before. */
  readonly redirect: () => Promise<void>;
}

/**
 * Opens the embedded DNS sockets in the calling thread's namespace. They use a high port to which port 53 is
 * redirected, so the container can still bind port 53 on all addresses.
 */
export function openDns(): NamespaceDns {
  const address = requireIp(EMBEDDED_DNS_ADDRESS);
  const { port, ...sockets } = openAtFreePort(address);
  let kernel: NetlinkSocket;
  try {
    kernel = new NetlinkSocket('filters');
  } catch (error) {
    closeFd(sockets.udp);
    closeFd(sockets.tcp);
    throw error;
  }
  return {
    sockets,
    redirect: () => redirectDns(kernel, { address, port }),
  };
}

interface ListenAddress {
  readonly address: IpAddress;
  readonly port: number;
}

async function redirectDns(kernel: NetlinkSocket, to: ListenAddress): Promise<void> {
  try {
    await kernel.request(requestsFor(to, 'rewriting')).catch((error: unknown) => {
      // In a namespace owned by a remapped user, the kernel rejects rules that modify packet payloads.
      if (!isSwarmError(error) || error.details['errno'] !== ERRNO.EPERM) {
        throw error;
      }
      return kernel.request(requestsFor(to, 'translating'));
    });
  } finally {
    kernel.close();
  }
}

/**
 * The requests are equal for nearly all containers, and encoding them takes longer than the kernel takes to apply them.
 */
const requestCache = new Map<string, readonly NetlinkRequest[]>();

function requestsFor(to: ListenAddress, mode: RedirectMode): readonly NetlinkRequest[] {
  const key = `${mode} ${String(to.port)}`;
  const found = requestCache.get(key);
  if (found !== undefined) {
    return found;
  }
  const redirects = (['udp', 'tcp'] as const).map((protocol) => ({
    protocol,
    address: to.address,
    port: 53,
    toPort: to.port,
  }));
  const requests = redirectPorts(DNS_TABLE, redirects, mode);
  requestCache.set(key, requests);
  return requests;
}

/**
 * Prefers the same port each time, so that client flows survive a daemon restart. The port is above the ephemeral range
 * and no known program uses it. If it is taken, the next one is tried.
 */
function openAtFreePort(address: IpAddress): DnsSockets & { readonly port: number } {
  for (let port = DNS_PORT_FIRST; ; port += 1) {
    try {
      return { port, ...openBoth(address, port) };
    } catch (error) {
      const isTaken = isSwarmError(error) && error.details['errno'] === ERRNO.EADDRINUSE;
      if (!isTaken || port >= DNS_PORT_LAST) {
        throw error;
      }
    }
  }
}

function openBoth(address: IpAddress, port: number): DnsSockets {
  const udp = openSocket({ protocol: 'udp', address, port, mode: 'serve' });
  try {
    return { udp, tcp: openSocket({ protocol: 'tcp', address, port, mode: 'serve' }) };
  } catch (error) {
    closeFd(udp);
    throw error;
  }
}

/** Runs `ip -batch` in the calling thread's current namespace. It stops at the first error. */
export function runIpBatch(
  family: IpFamily,
  lines: readonly string[],
  containerName: string,
): Promise<string> {
  const option = `-${String(family)}`;
  const failure = `failed to set up networking for container ${containerName}`;
  return runChecked(
    { command: 'ip', args: [option, '-batch', '-'], input: `${lines.join('\n')}\n` },
    failure,
  );
}
