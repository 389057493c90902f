import { dualStackOf } from '@skep/model/dual-stack';
import { isEnded } from '@skep/reasons';

import type { NetworkRow, ServiceRow, TaskRow } from '../../live/rows.ts';

/** Whether a service is attached to a network, explicitly or through a port published on the routing mesh. */
export function isAttached(service: ServiceRow, network: NetworkRow): boolean {
  const isIngress =
    network.spec.ingress === true &&
    (service.endpoint?.ports ?? []).some((port) => port.publishMode === 'ingress');
  return isIngress || attachmentOf(service, network) !== undefined;
}

function attachmentOf(service: ServiceRow, network: NetworkRow) {
  return (service.spec.task.networks ?? []).find(
    ({ target }) => target === network.id || target === network.spec.name,
  );
}

/** Returns an IPv4 address on a network without its prefix length, and its IPv6 counterpart if there is one. */
function bothAddresses({ ipam = [] }: NetworkRow, cidr: string): string[] {
  const address = cidr.replace(/\/\d+$/, '');
  return [address, dualStackOf(ipam)?.toIpv6(address) ?? []].flat();
}

/** A service on a network, with its service discovery details. */
export interface Member {
  readonly service: ServiceRow;
  /** Additional DNS names. */
  readonly aliases: readonly string[];
  /** The VIP, or both VIPs of a dual-stack network. Undefined with DNS round robin. */
  readonly address: string | undefined;
  /** Services that it can resolve on other networks. */
  readonly otherNetworks: readonly {
    readonly network: NetworkRow;
    readonly services: readonly ServiceRow[];
  }[];
}

const byName = <T extends { readonly spec: { readonly name: string } }>(a: T, b: T): number =>
  a.spec.name < b.spec.name ? -1 : 1;

export function membersOf(
  network: NetworkRow,
  services: readonly ServiceRow[],
  networks: readonly NetworkRow[],
): readonly Member[] {
  // The ingress network has no service discovery.
  const others = networks
    .filter(({ id, spec }) => id !== network.id && spec.ingress !== true)
    .toSorted(byName)
    .map((other) => ({
      network: other,
      services: services.filter((each) => isAttached(each, other)).toSorted(byName),
    }));
  return services
    .filter((service) => isAttached(service, network))
    .toSorted(byName)
    .map((service) => ({
      service,
      aliases: attachmentOf(service, network)?.aliases ?? [],
      address: service.endpoint?.virtualIps
        .filter(({ networkId }) => networkId === network.id)
        .map(({ address }) => bothAddresses(network, address).join(', '))[0],
      otherNetworks: others
        .filter((other) => other.services.length > 1 && other.services.includes(service))
        .map((other) => ({ ...other, services: other.services.filter((each) => each !== service) })),
    }));
}

/** The tasks of one node on a network, with their addresses. */
export interface NodeAddresses {
  readonly nodeId: string;
  readonly tasks: readonly { readonly task: TaskRow; readonly addresses: readonly string[] }[];
}

export function addressesOn(network: NetworkRow, tasks: readonly TaskRow[]): readonly NodeAddresses[] {
  const attachedTasks = tasks.flatMap((task) => {
    const attached = task.networks.find(({ networkId }) => networkId === network.id);
    return attached === undefined || task.nodeId === undefined || isEnded(task)
      ? []
      : [
          {
            task,
            nodeId: task.nodeId,
            addresses: attached.addresses.flatMap((each) => bothAddresses(network, each)),
          },
        ];
  });
  return [...Map.groupBy(attachedTasks, ({ nodeId }) => nodeId)].map(([nodeId, group]) => ({
    nodeId,
    tasks: group.toSorted(
      (a, b) => a.task.serviceName.localeCompare(b.task.serviceName) || a.task.slot - b.task.slot,
    ),
  }));
}

type Port = NonNullable<ServiceRow['endpoint']>['ports'][number];

export interface PublishedPort {
  readonly port: Port;
  readonly service: ServiceRow;
  /** Other services that publish the same port. They cannot run on the same node. */
  readonly conflicts: readonly ServiceRow[];
}

export function publishedPorts(
  members: readonly ServiceRow[],
  services: readonly ServiceRow[],
): readonly PublishedPort[] {
  const portsOf = (service: ServiceRow) =>
    (service.endpoint?.ports ?? []).filter(({ publishedPort = 0 }) => publishedPort > 0);
  return members
    .flatMap((service) =>
      portsOf(service).map((port) => ({
        port,
        service,
        conflicts: services.filter(
          (other) =>
            other.id !== service.id &&
            portsOf(other).some(
              ({ publishedPort, protocol }) =>
                publishedPort === port.publishedPort && protocol === port.protocol,
            ),
        ),
      })),
    )
    .toSorted((a, b) => (a.port.publishedPort ?? 0) - (b.port.publishedPort ?? 0));
}
