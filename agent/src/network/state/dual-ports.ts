import { parseIp } from '@skep/kernel';

import { publishesIpv6, wildcardPortKeys } from './ipv6-publications.ts';
import type { PlanInput } from './plan-input.ts';
import type { LocalPublication } from './state.ts';

/** A published port that is open on all addresses of both families. */
export interface DualPort {
  readonly protocol: LocalPublication['protocol'];
  readonly port: number;
  readonly targetPort: number;
  /** The IPv4 addresses or subnets to which it leads. */
  readonly targets: readonly string[];
  /** Where NAT sends an IPv6 client. Absent if the userland proxy serves it. */
  readonly ipv6Target?: string | undefined;
}

/** Lists the ports of the routing mesh and of local containers that are not bound to one family. */
export function dualPortsOf(input: PlanInput): DualPort[] {
  const { cluster, containers, directory, host } = input;
  const isHeld = (key: string): boolean => host.heldPorts.has(key) || host.heldIpv6Ports?.has(key) === true;
  const targets =
    cluster?.networks.find(({ isIngress }) => isIngress)?.subnets.map(({ subnet }) => subnet) ?? [];
  const mesh = (publishesIpv6(input) ? directory.publishing : [])
    .flatMap(({ ingressPorts }) => ingressPorts)
    .map(({ protocol, publishedPort = 0, targetPort }) => ({
      protocol,
      port: publishedPort,
      targetPort,
      targets,
    }))
    .filter(
      ({ protocol, port }) => port > 0 && protocol !== 'sctp' && !isHeld(`${protocol}/${String(port)}`),
    );
  const relayed = new Set(
    publishesIpv6(input)
      ? wildcardPortKeys(input).filter((key) => host.heldIpv6Ports?.has(key) !== true)
      : [],
  );
  const local = containers.flatMap(({ publications }) =>
    publications.flatMap(({ protocol, hostAddress, hostPort: port, address, containerPort }): DualPort[] => {
      const ipv6 = publications.find(
        (one) => one.hostAddress === '::' && one.protocol === protocol && one.hostPort === port,
      );
      const isDual =
        hostAddress === '0.0.0.0' && (ipv6 !== undefined || relayed.has(`${protocol}/${String(port)}`));
      const ipv6Target = parseIp(ipv6?.address ?? '')?.family === 6 ? ipv6?.address : undefined;
      return isDual ? [{ protocol, port, targetPort: containerPort, targets: [address], ipv6Target }] : [];
    }),
  );
  return [...mesh, ...local].sort((a, b) => a.port - b.port || (a.protocol < b.protocol ? -1 : 1));
}
