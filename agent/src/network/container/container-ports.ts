import type { NetworkRequest, PublishedPort } from '../../engine/api/network-provider.ts';
import { SERVICE_ID_LABEL, TASK_ID_LABEL } from '../../engine/api/task-label.ts';
import type { HostNetwork } from '../host/host-network.ts';
import type { HostPorts, PortRequest } from '../ports/host-ports.ts';
import { hasMeshPort } from '../state/preempted-ports.ts';
import type { LocalAttachment, LocalContainer, LocalPublication } from '../state/state.ts';
import { defaultHostAddress, hostAddressesOf, requestedPublications } from './container-plan.ts';
import { publicationTarget, retargetPublications, type GatewayNetworks } from './container-state.ts';

/** The inputs that determine where a container's ports are published. */
interface Connectivity {
  readonly request: NetworkRequest;
  readonly attachments: readonly LocalAttachment[];
  readonly gateways: GatewayNetworks;
}

export class ContainerPorts {
  readonly #host: HostNetwork;
  readonly #ports: HostPorts;

  constructor(host: HostNetwork, ports: HostPorts) {
    this.#host = host;
    this.#ports = ports;
  }

  /** Publishes the requested ports. A container with only internal or macvlan networks gets none. */
  publish(state: Connectivity): LocalPublication[] {
    const { ipv6 } = state.gateways.forPorts ?? state.gateways;
    const defaultAddress = this.#defaultAddress(state.gateways);
    if (defaultAddress === undefined) {
      return [];
    }
    // The IPv6 ports of tasks follow a cluster setting; see `ipv6-ports.ts`.
    const isTask = state.request.labels[TASK_ID_LABEL] !== undefined;
    return requestedPublications(state.request).flatMap((port) => {
      const first = port.hostPort ?? 0;
      const hostAddresses = hostAddressesOf(
        port,
        ipv6 !== undefined,
        defaultAddress || (isTask ? '0.0.0.0' : ''),
      );
      return this.#reserve(state, port, {
        hostAddresses,
        isService: isTask,
        first,
        last: Math.max(first, port.hostPortEnd ?? first),
      });
    });
  }

  /** Reserves ports that were published before. */
  restore(state: Connectivity, ports: readonly PublishedPort[]): LocalPublication[] {
    return ports.flatMap((port) =>
      this.#reserve(state, port, {
        hostAddresses: [port.hostAddress],
        first: port.hostPort,
        last: port.hostPort,
        isRunning: true,
      }),
    );
  }

  /**
   * Returns the publications after a connect or disconnect. They keep their host ports unless the new network binds ports
   * to another address. If a port is not available, this throws and the previous ports stay reserved.
   */
  move(container: LocalContainer, before: GatewayNetworks, next: Connectivity): readonly LocalPublication[] {
    if (this.#defaultAddress(before) === this.#defaultAddress(next.gateways)) {
      return retargetPublications({ ...container, attachments: next.attachments }, next.gateways)
        .publications;
    }
    this.#ports.release(container.containerId);
    try {
      return this.publish(next);
    } catch (error) {
      this.#ports.release(container.containerId);
      this.restore({ ...next, attachments: container.attachments, gateways: before }, container.publications);
      throw error;
    }
  }

  /** Host address of ports that name none: empty for all addresses, undefined if no network can publish ports. */
  #defaultAddress(gateways: GatewayNetworks): string | undefined {
    const { ipv4, ipv6 } = gateways.forPorts ?? gateways;
    const networkId = ipv4 ?? ipv6;
    return networkId === undefined
      ? undefined
      : defaultHostAddress(this.#host.localNetworks.get(networkId)) || (ipv4 === undefined ? '::' : '');
  }

  #reserve(
    { request: { containerId, labels }, attachments, gateways }: Connectivity,
    { protocol, containerPort }: Pick<PublishedPort, 'protocol' | 'containerPort'>,
    range: Pick<PortRequest, 'hostAddresses' | 'first' | 'last' | 'isService' | 'isRunning'>,
  ): LocalPublication[] {
    const serviceId = labels[SERVICE_ID_LABEL];
    const key = `${protocol}/${String(range.first)}`;
    if (serviceId !== undefined && hasMeshPort(this.#host.directory, serviceId, key)) {
      this.#ports.preempt(key, range.hostAddresses);
    }
    const hostPort = this.#ports.reserve({
      ...range,
      owner: containerId,
      protocol,
      isIpv4Relayed: (gateways.forPorts ?? gateways).ipv4 === undefined,
      relayTo: (port, hostAddress) => {
        const current = this.#host.containers
          .get(containerId)
          ?.publications.find(
            (one) => one.protocol === protocol && one.hostPort === port && one.hostAddress === hostAddress,
          );
        return current === undefined ? undefined : { address: current.address, port: containerPort };
      },
    });
    return range.hostAddresses.flatMap((hostAddress) => {
      const address = publicationTarget(attachments, gateways, hostAddress);
      return address === undefined
        ? []
        : [{ containerId, protocol, hostAddress, hostPort, address, containerPort }];
    });
  }
}
