/**
 * Published ports of services on IPv6. A host-mode port of a dual-stack task is translated by the kernel. All other ports
 * are relayed to the same port of 127.0.0.1, where the IPv4 rules apply. The relay therefore reaches tasks that have
 * only IPv4, and shares load balancing and draining with IPv4.
 */
import type { PlanInput } from '../state/plan-input.ts';
import type { LocalContainer, LocalPublication } from '../state/state.ts';
import type { HostPorts } from './host-ports.ts';

const OWNER = 'IPv6 ports of services';

function isEnabled({ cluster, host }: PlanInput): boolean {
  return cluster?.publishIpv6 === true && host.ipv6 !== undefined;
}

/** Returns the host-mode ports of a task that name no host address. */
function wildcardPorts({ taskId, publications }: LocalContainer): LocalPublication[] {
  return taskId === undefined ? [] : publications.filter(({ hostAddress }) => hostAddress === '0.0.0.0');
}

const keyOf = ({ protocol, hostPort }: LocalPublication): string => `${protocol}/${String(hostPort)}`;

/**
 * Opens the relays of the mesh ports (`tcp/8080`) and host-mode ports, and closes all others. Returns the ports that
 * another process holds on IPv6.
 */
export function relayIpv6Ports(ports: HostPorts, input: PlanInput, meshPorts: Iterable<string>): Set<string> {
  const desired = isEnabled(input)
    ? [
        ...[...meshPorts].filter((key) => !input.host.heldPorts.has(key)),
        ...input.containers.flatMap(wildcardPorts).map(keyOf),
      ]
    : [];
  return ports.reserveExactly(OWNER, new Set(desired.filter((key) => !key.startsWith('sctp/'))), {
    hostAddresses: ['::'],
    relayTo: (port) => ({ address: '127.0.0.1', port }),
  });
}

/** Adds an IPv6 publication for each host-mode port that leads to a dual-stack interface. */
export function withIpv6Publications(input: PlanInput, problems: string[]): PlanInput {
  if (!isEnabled(input)) {
    return input;
  }
  const { heldIpv6Ports = new Set<string>() } = input.host;
  for (const key of heldIpv6Ports) {
    problems.push(
      `port ${key} is published only on IPv4, because a process of this host uses it on IPv6; stop the process or publish another port`,
    );
  }
  const containers = input.containers.map((container) => {
    const added = wildcardPorts(container).flatMap((port) => {
      const address = container.attachments.find((one) => one.address === port.address)?.ipv6?.address;
      return address === undefined || heldIpv6Ports.has(keyOf(port))
        ? []
        : [{ ...port, hostAddress: '::', address }];
    });
    return added.length === 0
      ? container
      : { ...container, publications: [...container.publications, ...added] };
  });
  return { ...input, containers };
}
