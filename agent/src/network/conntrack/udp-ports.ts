/**
 * The kernel applies NAT rules only to the first datagram of a UDP flow, and a flow lasts as long as its client sends. So
 * each change of a published UDP port must delete the conntrack entries that disagree with the new rules.
 */
import { containsIp, isDeepEqual, parseIp, parsePrefix } from '@skep/kernel';

import type { ActiveOverlay } from '../state/active-overlays.ts';
import type { PlanInput } from '../state/plan-input.ts';
import { poolsOf } from '../state/state.ts';
import type { Flow } from './conntrack-message.ts';

const UDP = 17;

export interface UdpBinding {
  /** `0.0.0.0` and `::` match every address of their family. */
  readonly hostAddress: string;
  /** The target port of each address. */
  readonly targets: Readonly<Record<string, number>>;
}

/** Where the UDP ports of this host lead. */
export interface UdpPorts {
  readonly bindings: ReadonlyMap<number, readonly UdpBinding[]>;
  /** Subnets of containers. NAT to any other address belongs to another program. */
  readonly subnets: readonly string[];
}

/** Lists the UDP ports of containers, of tasks in host mode and of the routing mesh. */
export function planUdpPorts(
  input: PlanInput,
  overlays: readonly ActiveOverlay[],
  mesh: ReadonlyMap<string, UdpBinding>,
): UdpPorts {
  const bindings = new Map<number, UdpBinding[]>();
  const add = (port: number, binding: UdpBinding): void => {
    bindings.set(port, [...(bindings.get(port) ?? []), binding]);
  };
  for (const port of input.containers.flatMap(({ publications }) => publications)) {
    if (port.protocol === 'udp') {
      const { hostAddress, address, containerPort } = port;
      add(port.hostPort, { hostAddress, targets: { [address]: containerPort } });
    }
  }
  mesh.forEach((binding, port) => add(Number(port), binding));
  const pools = [
    ...input.localNetworks.flatMap((network) => poolsOf(network)),
    ...overlays.flatMap(({ subnets }) => subnets),
  ];
  return { bindings, subnets: pools.map(({ subnet }) => subnet) };
}

/** Returns the ports that were published, unpublished or given other targets. */
export function changedPorts(before: UdpPorts, after: UdpPorts): number[] {
  const ports = new Set([...before.bindings.keys(), ...after.bindings.keys()]);
  return [...ports].filter((port) => !isDeepEqual(before.bindings.get(port), after.bindings.get(port)));
}

export interface UdpCheck {
  readonly ports: UdpPorts;
  readonly isChanged: (port: number) => boolean;
  readonly isHostAddress: (address: string) => boolean;
}

/** Whether a flow on a changed UDP port sends the client's datagrams elsewhere than the rules would. */
export function isMisrouted(flow: Flow, { ports, isChanged, isHostAddress }: UdpCheck): boolean {
  if (flow.protocol !== UDP) {
    return false;
  }
  if (isHostAddress(flow.destination)) {
    return isChanged(flow.destinationPort) && isInboundMisrouted(flow, ports);
  }
  // An outbound flow from the published port, as a WireGuard peer opens: the client's datagrams count as its replies.
  const { replyDestination, replyDestinationPort, source } = flow;
  const binding = bindingOf(ports, replyDestination, replyDestinationPort);
  return (
    isChanged(replyDestinationPort) &&
    isHostAddress(replyDestination) &&
    binding !== undefined &&
    binding.targets[source] === undefined
  );
}

function isInboundMisrouted(flow: Flow, ports: UdpPorts): boolean {
  const { destination, destinationPort, replySource, replySourcePort } = flow;
  const binding = bindingOf(ports, destination, destinationPort);
  if (binding !== undefined) {
    return binding.targets[replySource] !== replySourcePort;
  }
  // The port is no longer published, and the next container may get the address of its former target.
  const address = replySource === destination ? undefined : parseIp(replySource);
  return (
    address !== undefined &&
    ports.subnets.map(parsePrefix).some((prefix) => prefix !== undefined && containsIp(prefix, address))
  );
}

function bindingOf({ bindings }: UdpPorts, address: string, port: number): UdpBinding | undefined {
  const wildcard = address.includes(':') ? '::' : '0.0.0.0';
  return bindings.get(port)?.find(({ hostAddress }) => hostAddress === address || hostAddress === wildcard);
}
