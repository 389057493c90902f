import { fail, ok, type Result } from '@skep/kernel';
import { coversPort, isLoopback, specificAddress, type PortConfig, type Service } from '@skep/model';
import { DYNAMIC_PORT_FIRST, DYNAMIC_PORT_LAST } from '@skep/model/defaults';
import type { ReadTx } from '@skep/store';

import { hostModePorts } from '../../core/tasks/task-ports.ts';
import { knownReservations, type KnownReservation } from './reserved-ports.ts';

export const hasStaticPort = (port: PortConfig): boolean =>
  port.publishedPort !== undefined && port.publishedPort !== 0;

/** Allocates a service's dynamic ingress ports, which stay stable unless they are reserved. The node allocates host-mode ports. */
export function choosePorts(tx: ReadTx, service: Service): Result<PortConfig[]> {
  const ports: PortConfig[] = [];
  const taken = new Set<string>();
  let reserved: KnownReservation[] | undefined;
  const isUsable = (protocol: string, port = 0): boolean =>
    !taken.has(keyOf(protocol, port)) &&
    !(reserved ??= knownReservations(tx)).some((range) => coversPort(range, protocol, port));
  for (const port of service.spec.endpoint?.ports ?? []) {
    if (port.publishMode === 'host' || hasStaticPort(port)) {
      ports.push(port);
      continue;
    }
    const previous = service.endpoint?.ports.find(
      (other) => isAllocationOf(port, other) && isUsable(other.protocol, other.publishedPort),
    );
    const publishedPort = previous?.publishedPort ?? firstFreePort(tx, port.protocol, isUsable);
    if (publishedPort === undefined) {
      return fail(
        'resource_exhausted',
        `no free ${port.protocol} port in the range ${String(DYNAMIC_PORT_FIRST)}-${String(DYNAMIC_PORT_LAST)}`,
        { details: { taskReason: 'sched.portRange' } },
      );
    }
    taken.add(keyOf(port.protocol, publishedPort));
    ports.push({ ...port, publishedPort });
  }
  return ok([...ports, ...retainedPorts(service, ports)]);
}

export function isAllocationOf(port: PortConfig, allocated: PortConfig): boolean {
  return (
    allocated.publishMode === 'ingress' &&
    allocated.protocol === port.protocol &&
    (hasStaticPort(port)
      ? allocated.publishedPort === port.publishedPort
      : allocated.targetPort === port.targetPort && allocated.name === port.name)
  );
}

/** Returns the allocated ingress ports that only the last good revision has, including those that move to host mode. */
function retainedPorts({ lastGood, endpoint }: Service, current: readonly PortConfig[]): PortConfig[] {
  const good = (lastGood?.spec.endpoint?.ports ?? []).filter(({ publishMode }) => publishMode === 'ingress');
  const used = new Set(
    current
      .filter(({ publishMode }) => publishMode === 'ingress')
      .map(({ protocol, publishedPort }) => keyOf(protocol, publishedPort)),
  );
  return (endpoint?.ports ?? []).filter(
    (allocated) =>
      !used.has(keyOf(allocated.protocol, allocated.publishedPort)) &&
      good.some((port) => isAllocationOf(port, allocated)),
  );
}

const keyOf = (protocol: string, port: number | undefined): string => `${protocol}/${String(port)}`;

function firstFreePort(
  tx: ReadTx,
  protocol: string,
  isUsable: (protocol: string, port: number) => boolean,
): number | undefined {
  for (let port = DYNAMIC_PORT_FIRST; port <= DYNAMIC_PORT_LAST; port += 1) {
    if (tx.ownerOfIngressPort(protocol, port) === undefined && isUsable(protocol, port)) {
      return port;
    }
  }
  return undefined;
}

export function hasIpv6HostAddress(spec: Service['spec']): boolean {
  return hostModePorts(spec).some(({ hostIp = '' }) => hostIp.includes(':'));
}

/** Returns the host IPs that a node needs to publish a service's ports, excluding wildcard and loopback addresses. */
export function hostAddressesOf(spec: Service['spec']): string[] {
  const addresses = hostModePorts(spec).flatMap(({ hostIp }) => specificAddress(hostIp) ?? []);
  return [...new Set(addresses)].filter((address) => !isLoopback(address));
}
