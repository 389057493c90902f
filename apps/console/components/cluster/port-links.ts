import { formatHost } from '@skep/kernel/host-port';
import { isLoopbackHost } from '@skep/kernel/loopback';

import type { ServiceRow } from '../../live/rows.ts';

export type Port = NonNullable<NonNullable<ServiceRow['endpoint']>['ports']>[number];

export interface PortLink {
  readonly text: string;
  readonly target: string;
  /** Undefined if a browser cannot open the port. */
  readonly url: string | undefined;
}

export interface Hosts {
  /** The host of the console, which is part of the routing mesh. */
  readonly ingress: string;
  /** The address of a node that runs a task. */
  readonly task: string | undefined;
}

/** Standard ports of SSH, mail, DNS, LDAP, databases, caches and message brokers. */
const NON_HTTP_PORTS: ReadonlySet<number> = new Set([
  22, 25, 53, 110, 143, 389, 465, 587, 636, 993, 995, 1433, 1521, 1883, 3306, 4222, 5432, 5672, 6379, 9042,
  9092, 11_211, 27_017,
]);

/** Returns the host at which users reach a port. A port that is bound to loopback has none. */
function hostOf({ publishMode, hostIp = '' }: Port, { ingress, task }: Hosts): string | undefined {
  if (!['', '0.0.0.0', '::'].includes(hostIp)) {
    return isLoopbackHost(hostIp) ? undefined : formatHost(hostIp);
  }
  if (publishMode === 'ingress') {
    return ingress;
  }
  return task === undefined ? undefined : formatHost(task);
}

export function portLink(port: Port, hosts: Hosts): PortLink {
  const { publishedPort = 0, targetPort, protocol, hostIp = '' } = port;
  const host = protocol === 'tcp' && publishedPort > 0 ? hostOf(port, hosts) : undefined;
  const text = `${host ?? formatHost(hostIp)}:${publishedPort > 0 ? String(publishedPort) : '*'}`;
  const scheme = [publishedPort, targetPort].some((each) => each === 443 || each === 8443) ? 'https' : 'http';
  return {
    text,
    target: `${String(targetPort)}${protocol === 'tcp' ? '' : `/${protocol}`}`,
    url: host === undefined || NON_HTTP_PORTS.has(targetPort) ? undefined : `${scheme}://${text}`,
  };
}

/** Returns the hosts as this browser reaches them. Without `task`, a port in host mode has no address. */
export function consoleHosts(task?: string): Hosts {
  return { ingress: window.location.hostname, task };
}
