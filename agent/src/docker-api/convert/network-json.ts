import {
  compact,
  formatTimeMs,
  type DockerEndpointSettings,
  type DockerNetwork,
  type DockerNetworkSettings,
  type DockerPort,
  type DockerPortMap,
} from '@skep/docker-api';
import { defined } from '@skep/kernel';

import type { ContainerDetails, ContainerSummary } from '../../engine/api/container-api.ts';
import type { AttachedInterface, NetworkAttachment } from '../../engine/api/network-provider.ts';
import type { NetworkDetails, ServiceView } from '../../network/api/network-api.ts';

function splitCidr(cidr: string | undefined): { readonly address: string; readonly length: number } {
  const [address = '', length = '0'] = (cidr ?? '').split('/');
  return { address, length: Number(length) };
}

/** Returns the `Ports` of a container list entry. Only published ports have a host address. */
export function portsOf(summary: Pick<ContainerSummary, 'ports' | 'exposedPorts'>): DockerPort[] {
  const published = summary.ports.map((port) => ({
    IP: port.hostAddress,
    PrivatePort: port.containerPort,
    PublicPort: port.hostPort,
    Type: port.protocol,
  }));
  const publishedKeys = new Set(published.map((port) => `${String(port.PrivatePort)}/${port.Type}`));
  const exposed = summary.exposedPorts
    .filter((port) => !publishedKeys.has(port))
    .map((port) => {
      const [number = '0', type = 'tcp'] = port.split('/');
      return { PrivatePort: Number(number), Type: type };
    });
  return [...exposed, ...published];
}

/** Returns `NetworkSettings.Ports`. */
export function portMapOf(summary: Pick<ContainerSummary, 'ports' | 'exposedPorts'>): DockerPortMap {
  const map: Record<string, { HostIp: string; HostPort: string }[] | null> = {};
  for (const port of summary.exposedPorts) {
    map[port] = null;
  }
  for (const port of summary.ports) {
    const key = `${String(port.containerPort)}/${port.protocol}`;
    map[key] = [...(map[key] ?? []), { HostIp: port.hostAddress, HostPort: String(port.hostPort) }];
  }
  return map;
}

/** Docker's values for an endpoint that does not exist yet. */
const NO_ENDPOINT: DockerEndpointSettings = {
  IPAMConfig: null,
  Links: null,
  Aliases: null,
  MacAddress: '',
  DriverOpts: null,
  GwPriority: 0,
  NetworkID: '',
  EndpointID: '',
  Gateway: '',
  IPAddress: '',
  IPPrefixLen: 0,
  IPv6Gateway: '',
  GlobalIPv6Address: '',
  GlobalIPv6PrefixLen: 0,
  DNSNames: null,
};

function requestedToDocker(requested: NetworkAttachment): Partial<DockerEndpointSettings> {
  const { ipv4Address, ipv6Address, linkLocalAddresses } = requested;
  const addresses = { IPv4Address: ipv4Address, IPv6Address: ipv6Address, LinkLocalIPs: linkLocalAddresses };
  return compact<Partial<DockerEndpointSettings>>({
    ...(Object.values(addresses).some((address) => address !== undefined) ? { IPAMConfig: addresses } : {}),
    ...(requested.aliases === undefined || requested.aliases.length === 0
      ? {}
      : { Aliases: requested.aliases }),
    // Links on the default bridge are reported in `HostConfig`.
    ...(requested.links === undefined || requested.network === 'bridge' ? {} : { Links: requested.links }),
    ...(requested.macAddress === undefined ? {} : { MacAddress: requested.macAddress }),
    ...(requested.driverOptions === undefined ? {} : { DriverOpts: requested.driverOptions }),
    ...(requested.gatewayPriority === undefined ? {} : { GwPriority: requested.gatewayPriority }),
  });
}

function attachedToDocker(attached: AttachedInterface): Partial<DockerEndpointSettings> {
  const v4 = splitCidr(attached.ipv4Address);
  const v6 = splitCidr(attached.ipv6Address);
  return {
    MacAddress: attached.macAddress,
    NetworkID: attached.networkId,
    EndpointID: attached.endpointId,
    Gateway: attached.gateway ?? '',
    IPAddress: v4.address,
    IPPrefixLen: v4.length,
    IPv6Gateway: attached.ipv6Gateway ?? '',
    GlobalIPv6Address: v6.address,
    GlobalIPv6PrefixLen: v6.length,
    DNSNames: attached.dnsNames.length === 0 ? null : attached.dnsNames,
  };
}

function endpointToDocker(
  attached: AttachedInterface | undefined,
  requested: NetworkAttachment | undefined,
): DockerEndpointSettings {
  return {
    ...NO_ENDPOINT,
    ...(requested === undefined ? {} : requestedToDocker(requested)),
    ...(attached === undefined ? {} : attachedToDocker(attached)),
  };
}

/** Returns the endpoints by network name: the active ones or, for a stopped container, the configured ones. */
export function networksToDocker(
  summary: Pick<ContainerSummary, 'interfaces' | 'networkMode' | 'attachments'>,
): Readonly<Record<string, DockerEndpointSettings>> {
  const { interfaces, networkMode, attachments } = summary;
  if (interfaces.length > 0) {
    return Object.fromEntries(
      interfaces.map((attached) => {
        const networkRefs = [attached.networkName, attached.networkId];
        const request = attachments?.find(({ network }) => networkRefs.includes(network));
        return [attached.networkName, endpointToDocker(attached, request)];
      }),
    );
  }
  if (attachments !== undefined) {
    return Object.fromEntries(
      attachments.map((request) => [request.network, endpointToDocker(undefined, request)]),
    );
  }
  return networkMode.startsWith('container:')
    ? {}
    : { [networkMode]: endpointToDocker(undefined, undefined) };
}

export function networkSettingsOf(details: ContainerDetails): DockerNetworkSettings {
  const networks = networksToDocker(details);
  const bridge = networks['bridge'] ?? NO_ENDPOINT;
  return {
    Bridge: '',
    SandboxID: '',
    SandboxKey: details.netnsPath,
    Ports: portMapOf(details),
    HairpinMode: false,
    LinkLocalIPv6Address: '',
    LinkLocalIPv6PrefixLen: 0,
    SecondaryIPAddresses: null,
    SecondaryIPv6Addresses: null,
    EndpointID: bridge.EndpointID,
    Gateway: bridge.Gateway,
    GlobalIPv6Address: bridge.GlobalIPv6Address,
    GlobalIPv6PrefixLen: bridge.GlobalIPv6PrefixLen,
    IPAddress: bridge.IPAddress,
    IPPrefixLen: bridge.IPPrefixLen,
    IPv6Gateway: bridge.IPv6Gateway,
    MacAddress: bridge.MacAddress,
    Networks: networks,
  };
}

/** Converts a local network, or this node's view of a cluster network. As in Docker, lists omit the containers. */
export function localNetworkToDocker(network: NetworkDetails, withContainers: boolean): DockerNetwork {
  const containers = network.containers.map((container) => [
    container.containerId,
    {
      Name: container.name,
      EndpointID: container.endpointId,
      MacAddress: container.macAddress,
      IPv4Address: container.ipv4Address,
      IPv6Address: container.ipv6Address ?? '',
    },
  ]);
  return {
    Name: network.name,
    Id: network.id,
    Created: formatTimeMs(network.createdAtMs),
    Scope: network.scope,
    Driver: network.driver,
    EnableIPv4: network.isIpv4 ?? true,
    EnableIPv6: network.isIpv6,
    IPAM: {
      Driver: 'default',
      Options: network.ipamOptions ?? null,
      Config: network.ipam.map(({ subnet, gateway, range, auxiliary }) =>
        defined({
          Subnet: subnet,
          IPRange: range,
          Gateway: gateway,
          AuxiliaryAddresses: auxiliary,
        }),
      ),
    },
    Internal: network.isInternal,
    Attachable: network.isAttachable,
    Ingress: network.isIngress,
    ConfigFrom: { Network: network.configFrom ?? '' },
    ConfigOnly: network.isConfigOnly ?? false,
    Containers: withContainers ? (Object.fromEntries(containers) as DockerNetwork['Containers']) : {},
    Options: network.options,
    Labels: network.labels,
    ...(withContainers && network.peers.length > 0
      ? { Peers: network.peers.map(({ name, address }) => ({ Name: name, IP: address })) }
      : {}),
  };
}

/** `Services` of a verbose inspect. `LocalLBIndex` is Docker's IPVS mark, which does not exist here. */
export function servicesToDocker(services: readonly ServiceView[]): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    services.map(({ name, virtualIp, ports, tasks }) => [
      name,
      {
        VIP: virtualIp ?? '',
        Ports: ports.map(
          ({ targetPort, publishedPort = 0 }) => `Target: ${targetPort}, Publish: ${publishedPort}`,
        ),
        LocalLBIndex: 0,
        Tasks: tasks.map((task) => ({
          Name: task.name,
          EndpointID: task.endpointId,
          EndpointIP: task.address,
          Info: { 'Host IP': task.hostAddress },
        })),
      },
    ]),
  );
}
