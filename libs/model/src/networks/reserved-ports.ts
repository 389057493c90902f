import { parseIp } from '@skep/kernel';

import { parsePortRange, type PortRange } from '../base/port-range.ts';

/** The engine label with the ports of Skep itself on a node: `manager=2377/tcp,image=7946/tcp@10.0.0.1`. */
export const NODE_PORTS_LABEL = 'skep.node-ports';

/** Each text completes "the port is reserved". */
const PURPOSES = {
  manager: "for Skep's cluster management (listen-addr)",
  api: "for Skep's console and API (api-addr)",
  image: "for Skep's image and volume transfers (image-port)",
  wireguard: "for Skep's encrypted networks (wireguard-port)",
  dataPath: "for Skep's overlay networks (VXLAN)",
  docker: "for Skep's Docker API listener",
  administrator: 'by an administrator (swarm update --reserved-ports)',
  ssh: "for the host's SSH server",
  process: 'for a process of the host that uses it or may be restarting (swarm update --port-takeover-delay)',
} as const;
export type PortPurpose = keyof typeof PURPOSES;

/** Host ports that cannot be published. */
export interface ReservedPort extends PortRange {
  readonly purpose: PortPurpose;
  /** Absent if the ports are reserved on all addresses. */
  readonly address?: string | undefined;
}

export function reservedPort(
  purpose: PortPurpose,
  protocol: string,
  port: number,
  address?: string,
): ReservedPort {
  return { purpose, protocol, first: port, last: port, address };
}

export function describeReservedPort(purpose: PortPurpose, protocol: string, port: number): string {
  return `port ${String(port)}/${protocol} is reserved ${PURPOSES[purpose]}`;
}

/** Returns the ports that the cluster's settings reserve on every node. */
export function clusterReservedPorts(settings: {
  readonly reservedPorts?: readonly string[] | undefined;
  readonly dockerPort?: number | undefined;
}): ReservedPort[] {
  const { reservedPorts = [], dockerPort } = settings;
  return [
    ...(dockerPort === undefined ? [] : [reservedPort('docker', 'tcp', dockerPort)]),
    ...reservedPorts
      .flatMap((text) => parsePortRange(text) ?? [])
      .map((range): ReservedPort => ({ ...range, purpose: 'administrator' })),
  ];
}

/** Returns the value of {@link NODE_PORTS_LABEL}. */
export function formatNodePorts(ports: readonly ReservedPort[]): string {
  return ports
    .map(({ purpose, first, protocol = 'tcp', address }) => {
      const port = `${purpose}=${String(first)}/${protocol}`;
      return address === undefined ? port : `${port}@${address}`;
    })
    .join(',');
}

/** Parses {@link NODE_PORTS_LABEL}. A node can reserve only one port per purpose, so it cannot block the others. */
export function parseNodePorts(label: string): ReservedPort[] {
  const entries = label.split(',').map((entry) => entry.split(/[=@]/));
  return (['manager', 'api', 'image', 'wireguard'] as const).flatMap((purpose) => {
    const [, text = '', address = ''] = entries.find(([name]) => name === purpose) ?? [];
    const range = parsePortRange(text);
    return range?.protocol === undefined
      ? []
      : [reservedPort(purpose, range.protocol, range.first, parseIp(address) && address)];
  });
}
