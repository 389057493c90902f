import {
  orOmit,
  type DockerContainerCreate,
  type DockerEndpointConfig,
  type DockerHostConfig,
} from '@skep/docker-api';
import { SwarmError, defined } from '@skep/kernel';
import { parseEndpointOptions } from '@skep/model';

import type { NetworkConfig } from '../../engine/api/container-config.ts';
import type {
  NetworkAttachment,
  PortPublication,
  TransportProtocol,
} from '../../engine/api/network-provider.ts';
import { withProtocol } from './port.ts';

/** Normalizes a network mode: `default` and an empty mode mean `bridge`. */
export function networkModeOf(mode: string | undefined): string {
  return mode === undefined || mode === '' || mode === 'default' ? 'bridge' : mode;
}

/** Converts the network settings of a create request. @throws SwarmError that names the invalid field. */
export function networkConfigOf(body: DockerContainerCreate): NetworkConfig {
  const host = body.HostConfig ?? {};
  const mode = body.NetworkDisabled === true ? 'none' : networkModeOf(host.NetworkMode);
  const hasEndpoints = mode !== 'none' && mode !== 'host' && !mode.startsWith('container:');
  const publications = publicationsOf(host.PortBindings ?? {});
  if (!hasEndpoints && publications.length > 0 && mode.startsWith('container:')) {
    throw new SwarmError(
      'invalid_argument',
      'conflicting options: port publishing and the container type network mode',
    );
  }
  const attachments = hasEndpoints ? attachmentsOf(mode, body) : [];
  return {
    mode,
    ...(attachments.length > 0 ? { attachments } : {}),
    ...(hasEndpoints && publications.length > 0 ? { publications } : {}),
    ...(host.PublishAllPorts === true ? { publishAllPorts: true } : {}),
    ...dnsOf(host),
    ...(host.ExtraHosts === undefined ? {} : { extraHosts: host.ExtraHosts }),
    ...(host.Sysctls === undefined ? {} : { sysctls: host.Sysctls }),
  };
}

function dnsOf(host: DockerHostConfig): Pick<NetworkConfig, 'dns'> {
  const lists = { nameservers: host.Dns, searches: host.DnsSearch, options: host.DnsOptions };
  const nonEmpty = Object.entries(lists).filter(([, list]) => list !== undefined && list.length > 0);
  return nonEmpty.length === 0 ? {} : { dns: Object.fromEntries(nonEmpty) };
}

function attachmentsOf(mode: string, body: DockerContainerCreate): NetworkAttachment[] {
  const configs = new Map<string, DockerEndpointConfig>();
  for (const [name, config] of Object.entries(body.NetworkingConfig?.EndpointsConfig ?? {})) {
    configs.set(networkModeOf(name), config ?? {});
  }
  const primary = configs.get(mode) ?? {};
  configs.delete(mode);
  const mac = orOmit(body.MacAddress);
  const first = {
    ...primary,
    ...(mac !== undefined && primary.MacAddress === undefined ? { MacAddress: mac } : {}),
    Links: [...new Set([...(primary.Links ?? []), ...(body.HostConfig?.Links ?? [])])],
  };
  return [
    attachmentOf(mode, first),
    ...[...configs].map(([network, config]) => attachmentOf(network, config)),
  ];
}

/** Converts the endpoint settings of a create or `docker network connect` request. */
export function attachmentOf(network: string, config: DockerEndpointConfig): NetworkAttachment {
  // Invalid options fail the request, not the later start.
  parseEndpointOptions(config.DriverOpts);
  const ipam = config.IPAMConfig ?? {};
  return defined({
    network,
    aliases: orOmit(config.Aliases),
    ipv4Address: orOmit(ipam.IPv4Address),
    ipv6Address: orOmit(ipam.IPv6Address),
    linkLocalAddresses: orOmit(ipam.LinkLocalIPs),
    macAddress: orOmit(config.MacAddress),
    gatewayPriority: orOmit(config.GwPriority),
    driverOptions: config.DriverOpts,
    links: orOmit(config.Links),
  });
}

type PortBindings = NonNullable<NonNullable<DockerContainerCreate['HostConfig']>['PortBindings']>;

function publicationsOf(bindings: PortBindings): PortPublication[] {
  return Object.entries(bindings).flatMap(([port, hosts]) => {
    const [number = '', protocol = ''] = withProtocol(port).split('/');
    const base = { containerPort: Number(number), protocol: protocol as TransportProtocol };
    return (hosts ?? []).map((host) => publicationOf(base, host));
  });
}

function publicationOf(
  base: Pick<PortPublication, 'containerPort' | 'protocol'>,
  host: { readonly HostIp?: string | undefined; readonly HostPort?: string | undefined },
): PortPublication {
  const address = orOmit(host.HostIp);
  const text = host.HostPort ?? '';
  const match = /^(?:(\d{1,5})(?:-(\d{1,5}))?)?$/.exec(text);
  const first = Number(match?.[1] ?? 0);
  const last = Number(match?.[2] ?? first);
  if (match === null || first > 65_535 || last > 65_535 || last < first) {
    throw new SwarmError('invalid_argument', `invalid port specification: "${text}"`);
  }
  return {
    ...base,
    ...(address === undefined ? {} : { hostAddress: address }),
    ...(first === 0 ? {} : { hostPort: first }),
    ...(last === first ? {} : { hostPortEnd: last }),
  };
}
