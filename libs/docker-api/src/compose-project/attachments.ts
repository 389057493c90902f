import { isPredefinedNetwork, type NetworkAttachmentConfig } from '@skep/model';

import type { DockerEndpointConfig } from '../container-create.ts';
import { explicitHostname, isShortId } from './container.ts';
import type { Container } from './inspect.ts';
import type { ProjectService } from './project-service.ts';

/** A name under which `source` reaches `target` on a network. */
export interface Link {
  readonly network: string;
  readonly alias: string;
  readonly source: ProjectService;
  readonly target: ProjectService;
}

/** While Compose replaces a container, its name has the short ID as a prefix. A failed update leaves that name. */
const nameOf = ({ Name }: Container): string => Name.replace(/^[0-9a-f]{12}_/, '');

const endpointsOf = ({ container }: ProjectService): Container['NetworkSettings']['Networks'] =>
  container.NetworkSettings.Networks;

/** Returns the links between the services. A link is private to its source, but an alias is visible to the network. */
export function linksOf(services: readonly ProjectService[]): Link[] {
  const byContainer = new Map(
    services.flatMap((service) =>
      [service.container, ...service.running].map((container) => [nameOf(container), service] as const),
    ),
  );
  const links = services.flatMap((source) =>
    Object.entries(endpointsOf(source)).flatMap(([network, { Links = [] }]) =>
      Links.flatMap((link): Link[] => {
        const [name = '', alias = name] = link.split(':');
        const target = byContainer.get(name);
        if (target === undefined && alias !== name) {
          source.report.blocker(
            `has a link to container ${name}, which is not a current container of the project; replace the link with a network alias`,
          );
        }
        return target !== undefined && network in endpointsOf(target)
          ? [{ network, alias, source, target }]
          : [];
      }),
    ),
  );
  for (const { network, alias, source, target } of links) {
    const rival =
      links.find((other) => other.network === network && other.alias === alias && other.target !== target)
        ?.target ?? services.find((other) => other !== target && namesOf(other, network).includes(alias));
    if (rival !== undefined) {
      source.report.blocker(
        `links to ${target.name} as ${alias}, which is also a name of ${rival.name}; use a unique name in links`,
      );
    }
  }
  return links;
}

/** Returns the DNS names of a service on a network. The name of a container is kept only if it is the single replica. */
function namesOf(service: ProjectService, network: string): string[] {
  const { key, container, running } = service;
  const endpoint = endpointsOf(service)[network];
  if (endpoint === undefined) {
    return [];
  }
  const names = [key, nameOf(container), ...(endpoint.Aliases ?? []), explicitHostname(container) ?? key];
  return names.filter((name) => !isShortId(name) && (running.length <= 1 || name !== nameOf(container)));
}

export function attachmentsOf(service: ProjectService, links: readonly Link[]): NetworkAttachmentConfig[] {
  const { key, container, running, report } = service;
  const { NetworkMode: mode = 'default', Links: legacyLinks } = container.HostConfig;
  if (mode.startsWith('container:')) {
    report.blocker(
      'shares the network namespace of another container, which cannot be migrated; deploy its Compose file with "swarm stack deploy", which supports network_mode: service:NAME',
    );
    return [];
  }
  const endpoints = Object.entries(endpointsOf(service));
  if (
    mode === 'host' ||
    mode === 'none' ||
    container.Config.NetworkDisabled === true ||
    endpoints.length === 0
  ) {
    return [{ target: mode === 'host' ? mode : 'none' }];
  }
  if (legacyLinks !== undefined && 'bridge' in endpointsOf(service)) {
    report.blocker('has links on the default bridge, which are not supported; remove network_mode: bridge');
  }
  if (running.length > 1) {
    report.difference(
      `has replicas whose names, such as ${container.Name}, will not resolve; connect to ${key}`,
    );
  }
  // The first network has the default route.
  const ordered = endpoints.toSorted(([, a], [, b]) => (b.GwPriority ?? 0) - (a.GwPriority ?? 0));
  return ordered.map(([network, endpoint]) => {
    reportAddresses(service, network, endpoint);
    if (isPredefinedNetwork(network)) {
      report.difference(
        "is on Docker's default bridge and will be on Skep's, with another address; connect to it through a published port",
      );
      return { target: network };
    }
    const linked = links.filter((link) => link.target === service && link.network === network);
    return {
      target: network,
      aliases: [...new Set([...namesOf(service, network), ...linked.map(({ alias }) => alias)])],
      driverOpts: endpoint.DriverOpts,
      ipv4Address: endpoint.IPAMConfig?.IPv4Address,
    };
  });
}

function reportAddresses(
  { container, report }: ProjectService,
  network: string,
  { IPAMConfig: addresses = {}, MacAddress: mac = '' }: DockerEndpointConfig,
): void {
  if (addresses.IPv4Address !== undefined) {
    report.difference(
      `keeps ${addresses.IPv4Address} on ${network} as its virtual IP, and its container gets another address; make it listen on 0.0.0.0, and allow the subnet where that address is trusted`,
    );
  }
  for (const address of [addresses.IPv6Address, ...(addresses.LinkLocalIPs ?? [])]) {
    if (address !== undefined) {
      report.blocker(
        `has the static address ${address} on ${network}, which is not supported; remove it, and connect by service name`,
      );
    }
  }
  // Docker generates only locally administered addresses.
  const fixedMac = container.Config.MacAddress ?? (/^.[048c]:/i.test(mac) ? mac : undefined);
  if (fixedMac !== undefined) {
    report.difference(`has the MAC address ${fixedMac} and will get another; update what depends on it`);
  }
}
