import { defined, parseIp, type IpFamily } from '@skep/kernel';
import { isEncryptedNetwork } from '@skep/model/network-encryption';

import type { NetworkRequest, PreparedNetwork } from '../../engine/api/network-provider.ts';
import { SERVICE_ID_LABEL, TASK_ID_LABEL } from '../../engine/api/task-label.ts';
import { GUARDED_GATEWAY_MAC, overlayGroup } from '../state/naming.ts';
import type { Naming } from '../state/naming.ts';
import type { ClusterTopology, LocalAttachment, LocalContainer, LocalPublication } from '../state/state.ts';
import {
  findNetwork,
  gatewayFor,
  gatewayNetworkOf,
  interfaceMtu,
  isMacvlan,
  linksOf,
} from './container-plan.ts';
import type { JoinableNetwork } from './container-plan.ts';
import { defaultRouteLine } from './interface-setup.ts';
import type { InterfacePlan } from './interface-setup.ts';

/** Networks of a container's default routes; undefined where it has none. */
export interface GatewayNetworks {
  readonly ipv4: string | undefined;
  readonly ipv6: string | undefined;
  /** Networks that published ports lead to, if they can differ: the host cannot reach a macvlan interface. */
  readonly forPorts?: GatewayNetworks;
}

/** Builds the host's record of a container. */
export function localContainer(
  request: NetworkRequest,
  parts: Pick<LocalContainer, 'attachments' | 'publications' | 'isRunning'>,
): LocalContainer {
  const taskId = request.labels[TASK_ID_LABEL];
  return defined({
    containerId: request.containerId,
    name: request.containerName,
    hostname: request.hostname,
    taskId,
    serviceId: request.labels[SERVICE_ID_LABEL],
    egress: request.isBuild === true ? { allowsMetadata: false } : undefined,
    isStarting: taskId !== undefined && request.hasHealthcheck === true ? true : undefined,
    ...parts,
  });
}

/**
 * Whether a container's interfaces are its only kernel state: it is on local bridges only, publishes no ports, has no
 * egress limits, and the cluster isolates nothing. Such a container needs no reconcile pass, whose cost grows with the
 * number of containers.
 */
export function isSelfContained(
  { attachments, publications, egress }: Pick<LocalContainer, 'attachments' | 'publications' | 'egress'>,
  bridges: ReadonlyMap<string, unknown>,
  cluster?: Pick<ClusterTopology, 'isolation'>,
): boolean {
  return (
    cluster?.isolation === undefined &&
    egress === undefined &&
    publications.length === 0 &&
    attachments.every(({ networkId }) => bridges.has(networkId))
  );
}

/** Returns the addresses of both families that are in use or reserved on a network, without prefix length. */
export function takenAddresses(
  networkId: string,
  containers: Iterable<Pick<LocalContainer, 'attachments'>>,
  pending: Iterable<readonly LocalAttachment[]>,
): ReadonlySet<string> {
  const taken = new Set<string>();
  const take = (attachments: readonly LocalAttachment[]): void => {
    for (const attachment of attachments) {
      if (attachment.networkId === networkId) {
        if (attachment.address !== undefined) {
          taken.add(attachment.address);
        }
        if (attachment.ipv6 !== undefined) {
          taken.add(attachment.ipv6.address);
        }
      }
    }
  };
  for (const { attachments } of containers) {
    take(attachments);
  }
  for (const attachments of pending) {
    take(attachments);
  }
  return taken;
}

export function interfacePlan(
  attachment: LocalAttachment,
  on: {
    readonly naming: Naming;
    readonly underlayMtu: number;
    readonly networks: readonly JoinableNetwork[];
    readonly gateways: GatewayNetworks;
  },
): InterfacePlan {
  const { naming, gateways } = on;
  const network = findNetwork(on.networks, attachment.networkId);
  const ipv6Gateway = gatewayFor(network, attachment.ipv6?.address);
  const { bridgeName, isIsolated, macvlan, mtu } = network.kind === 'local' ? network.network : {};
  const isEncryptedIngress =
    network.kind === 'overlay' && network.network.isIngress && isEncryptedNetwork(network.network.driverOpts);
  return defined({
    naming,
    attachment,
    bridgeName,
    isIsolated,
    macvlan: macvlan?.parent === undefined ? undefined : { ...macvlan, parent: macvlan.parent, mtu },
    group: network.kind === 'local' ? 0 : overlayGroup(naming, network.network.vni),
    gateway: gatewayFor(network, attachment.address),
    gatewayMac: isEncryptedIngress ? GUARDED_GATEWAY_MAC : undefined,
    mtu: interfaceMtu(network, on.underlayMtu),
    isDefaultRoute: attachment.networkId === gateways.ipv4,
    ipv6:
      ipv6Gateway === undefined
        ? undefined
        : { gateway: ipv6Gateway, isDefaultRoute: attachment.networkId === gateways.ipv6 },
  });
}

/** Returns the attachments of a container that an earlier process prepared. */
export function adoptedAttachments(
  { containerId, attachments }: Pick<NetworkRequest, 'containerId' | 'attachments'>,
  { interfaces }: PreparedNetwork,
): LocalAttachment[] {
  return interfaces.flatMap((entry): LocalAttachment[] => {
    const requested = attachments.find(({ network }) =>
      [entry.networkName, entry.networkId].includes(network),
    );
    const ipv4 = splitAddress(entry.ipv4Address);
    const ipv6 = splitAddress(entry.ipv6Address);
    return ipv4 === undefined && ipv6 === undefined
      ? []
      : [
          {
            containerId,
            networkId: entry.networkId,
            endpointId: entry.endpointId,
            interfaceName: entry.interfaceName,
            macAddress: entry.macAddress,
            ...ipv4,
            ...(ipv6 === undefined ? {} : { ipv6 }),
            aliases: entry.aliases,
            ...linksOf(requested ?? {}),
          },
        ];
  });
}

function splitAddress(text: string | undefined): { address: string; prefixLength: number } | undefined {
  const [address, prefixLength] = (text ?? '').split('/');
  return address === undefined || prefixLength === undefined
    ? undefined
    : { address, prefixLength: Number(prefixLength) };
}

/** Returns the container address for a publication on `hostAddress`, of the same family if there is one. */
export function publicationTarget(
  attachments: readonly LocalAttachment[],
  gateways: GatewayNetworks,
  hostAddress: string,
): string | undefined {
  const networks = gateways.forPorts ?? gateways;
  const ipv4 = attachments.find(({ networkId }) => networkId === networks.ipv4)?.address;
  const ipv6 = attachments.find(({ networkId }) => networkId === networks.ipv6)?.ipv6?.address;
  return parseIp(hostAddress)?.family === 6 ? (ipv6 ?? ipv4) : (ipv4 ?? ipv6);
}

/** Points publications at the container's current addresses. Those without a target are dropped. */
export function retargetPublications(container: LocalContainer, gateways: GatewayNetworks): LocalContainer {
  const publications = container.publications.flatMap((port): LocalPublication[] => {
    const address = publicationTarget(container.attachments, gateways, port.hostAddress);
    return address === undefined ? [] : [{ ...port, address }];
  });
  return { ...container, publications };
}

/** Returns the networks that carry a container's default routes. */
export function gatewaysOf(
  attachments: readonly LocalAttachment[],
  networks: readonly JoinableNetwork[],
  { attachments: requested }: Pick<NetworkRequest, 'attachments'>,
): GatewayNetworks {
  const among = (candidates: readonly JoinableNetwork[]): GatewayNetworks => ({
    ipv4: gatewayNetworkOf(
      attachments.filter(({ address }) => address !== undefined),
      candidates,
      requested,
    ),
    ipv6: gatewayNetworkOf(
      attachments.filter(({ ipv6 }) => ipv6 !== undefined),
      candidates,
      requested,
    ),
  });
  const joined = networks.filter(({ id }) => attachments.some(({ networkId }) => networkId === id));
  return joined.some(isMacvlan)
    ? { ...among(joined), forPorts: among(joined.filter((network) => !isMacvlan(network))) }
    : among(joined);
}

/** Lines for `ip -batch`, by family, that move the default routes after a connect or disconnect. */
export function defaultRouteLines(change: {
  readonly before: GatewayNetworks;
  readonly gateways: GatewayNetworks;
  readonly attachments: readonly LocalAttachment[];
  readonly networks: readonly JoinableNetwork[];
}): readonly (readonly [family: IpFamily, lines: readonly string[]])[] {
  const { before, gateways, attachments, networks } = change;
  return ([4, 6] as const).flatMap((family) => {
    const key = `ipv${family}` as const;
    const next = attachments.find(({ networkId }) => networkId === gateways[key]);
    if (next === undefined || before[key] === gateways[key]) {
      return [];
    }
    const address = family === 4 ? next.address : next.ipv6?.address;
    const gateway = gatewayFor(findNetwork(networks, next.networkId), address);
    return gateway === undefined ? [] : [[family, [defaultRouteLine(gateway, next.interfaceName)]] as const];
  });
}
