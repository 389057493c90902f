/**
 * Published ports of services on IPv6. A host-mode port of a dual-stack task is translated by the kernel. All other ports
 * are relayed to the same port of 127.0.0.1, where the IPv4 rules apply. The relay therefore reaches tasks that have
 * only IPv4, and shares load balancing and draining with IPv4.
 */
import { publishesIpv6, wildcardPortKeys } from '../state/ipv6-publications.ts';
import type { PlanInput } from '../state/plan-input.ts';
import type { HostPorts } from './host-ports.ts';

const OWNER = 'IPv6 ports of services';

/**
 * Opens the relays of the mesh ports (`tcp/8080`) and host-mode ports, and closes all others. Returns the ports that
 * another process holds on IPv6.
 */
export function relayIpv6Ports(ports: HostPorts, input: PlanInput, meshPorts: Iterable<string>): Set<string> {
  const desired = publishesIpv6(input)
    ? [...[...meshPorts].filter((key) => !input.host.heldPorts.has(key)), ...wildcardPortKeys(input)]
    : [];
  return ports.reserveExactly(OWNER, new Set(desired.filter((key) => !key.startsWith('sctp/'))), {
    hostAddresses: ['::'],
    relayTo: (port) => ({ address: '127.0.0.1', port }),
  });
}
