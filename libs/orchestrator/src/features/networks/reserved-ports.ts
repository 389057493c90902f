import { defined, type SwarmError } from '@skep/kernel';
import {
  addressesOverlap,
  coversPort,
  parsePortRange,
  type Cluster,
  type PortConfig,
  type PortRange,
  type ServiceSpec,
} from '@skep/model';
import { constraintSubject, constraintsOf, matchesConstraint } from '@skep/model/constraint';
import { describeReservedPort } from '@skep/model/reserved-ports';
import type { ReadTx } from '@skep/store';

import { invalidField } from '../../core/commands/env.ts';
import { specsHoldingPorts } from '../../core/revisions/revisions.ts';
import { nameOfNode } from '../../core/tasks/node-name.ts';
import { hasStaticPort } from '../../placement/allocator/ports.ts';
import { knownReservations, type KnownReservation } from '../../placement/allocator/reserved-ports.ts';

type PortSetting = 'reservedPorts' | 'portTakeoverDelayMs' | 'strictNodeAddresses';
export type PortFields = { readonly [K in PortSetting]?: Cluster[K] | undefined };

/**
 * Rejects a published port that is reserved on a node that would serve it. A service keeps the ports that it already
 * has, so that it can still be scaled and updated. The nodes do not serve them.
 */
export function assertPortsNotReserved(tx: ReadTx, spec: ServiceSpec, stored: ServiceSpec | undefined): void {
  const keyOf = ({ protocol, publishedPort, publishMode, hostIp }: PortConfig): string =>
    [protocol, publishedPort, publishMode, hostIp].join(' ');
  const existing = new Set(stored?.endpoint?.ports?.map(keyOf));
  const constraints = constraintsOf(spec.task.placement);
  const isEligible = ({ node }: KnownReservation): boolean =>
    node === undefined || constraints.every((one) => matchesConstraint(one, constraintSubject(node)));
  let reservations: KnownReservation[] | undefined;
  spec.endpoint?.ports?.forEach((port, index) => {
    if (!hasStaticPort(port) || existing.has(keyOf(port))) {
      return;
    }
    const { protocol, publishedPort = 0, publishMode, hostIp } = port;
    reservations ??= knownReservations(tx);
    const conflict = reservations.find(
      (one) =>
        coversPort(one, protocol, publishedPort) &&
        addressesOverlap(one.address, hostIp) &&
        (publishMode === 'ingress' || isEligible(one)),
    );
    if (conflict !== undefined) {
      throw reservedError(
        `endpoint.ports[${String(index)}].publishedPort`,
        conflict,
        protocol,
        publishedPort,
      );
    }
  });
}

/** Rejects a reserved TCP port for the proxy or the Docker API listener. */
export function assertListenPortNotReserved(tx: ReadTx, path: string, port: number): void {
  const conflict = knownReservations(tx).find((one) => coversPort(one, 'tcp', port));
  if (conflict !== undefined) {
    throw reservedError(path, conflict, 'tcp', port);
  }
}

function reservedError(
  path: string,
  { purpose, node }: KnownReservation,
  protocol: string,
  port: number,
): SwarmError {
  const where = node === undefined ? '' : ` on node ${nameOfNode(node)}`;
  return invalidField(
    path,
    `${describeReservedPort(purpose, protocol, port)}${where}; choose another port`,
    'in_use',
  );
}

/** Rejects new reservations that would take a port from a service. */
export function assertNotPublished(tx: ReadTx, path: string, ranges: readonly PortRange[]): void {
  for (const service of tx.list('service').filter(({ pendingDelete }) => pendingDelete !== true)) {
    const held = [...specsHoldingPorts(service), service].flatMap(({ endpoint }) => endpoint?.ports ?? []);
    const port = held.find(({ protocol, publishedPort = 0 }) =>
      ranges.some((range) => coversPort(range, protocol, publishedPort)),
    );
    if (port !== undefined) {
      throw invalidField(
        path,
        `service ${service.spec.name} publishes port ${String(port.publishedPort)}/${port.protocol}; move the service to another port first`,
        'in_use',
      );
    }
  }
}

/** Validates the port settings of a cluster update, and returns those that it sets. */
export function portSettings(tx: ReadTx, fields: PortFields): Partial<Pick<Cluster, PortSetting>> {
  const { reservedPorts, portTakeoverDelayMs, strictNodeAddresses } = fields;

  const added = (reservedPorts ?? []).filter((text) => tx.cluster()?.reservedPorts?.includes(text) !== true);
  assertNotPublished(
    tx,
    'reservedPorts',
    added.flatMap((text) => parsePortRange(text) ?? []),
  );
  return defined({
    reservedPorts: reservedPorts && [...new Set(reservedPorts)],
    portTakeoverDelayMs,
    strictNodeAddresses,
  });
}
