import type { WireAttachmentResult, WireContainer } from '@skep/wire';

import type { LiveNetwork, NetworkAttachment } from '../../engine/api/network-provider.ts';
import { TASK_ID_LABEL } from '../../engine/api/task-label.ts';

/** An overlay network address that the managers allocated to a standalone container on this host. */
export interface AddressLease {
  readonly containerId: string;
  readonly networkId: string;
  readonly networkName: string;
  /** The name or ID by which the container's configuration refers to the network. */
  readonly reference: string;
  /** Without prefix length. */
  readonly address: string;
}

/** A container on this host, with its configured networks. */
export interface AttachedContainerInfo {
  readonly id: string;
  readonly name: string;
  readonly hostname: string;
  readonly isRunning: boolean;
  readonly attachments: readonly NetworkAttachment[];
}

/** The networks that a container is about to join. */
export interface AttachRequest {
  readonly containerId: string;
  readonly attachments: readonly NetworkAttachment[];
}

/** Returns a container's lease on the network that an attachment names. */
export function findLease(
  leases: readonly AddressLease[],
  containerId: string,
  { network }: Pick<NetworkAttachment, 'network'>,
): AddressLease | undefined {
  return leases.find(
    (lease) =>
      lease.containerId === containerId &&
      [lease.networkId, lease.networkName, lease.reference].includes(network),
  );
}

/** Builds the report for the managers: the existing containers that have a lease or a pending request. */
export function buildReport(
  containers: readonly AttachedContainerInfo[],
  leases: readonly AddressLease[],
  request?: AttachRequest,
): WireContainer[] {
  return containers.flatMap((container): WireContainer[] => {
    const { id, name, hostname, isRunning } = container;
    const isRequester = id === request?.containerId;
    const requested = isRequester ? request.attachments : [];
    const others = container.attachments.filter(
      ({ network }) => !requested.some((attachment) => attachment.network === network),
    );
    const networks = [
      ...others.flatMap((attachment) => {
        const lease = findLease(leases, id, attachment);
        return lease === undefined
          ? []
          : [{ network: lease.networkId, address: lease.address, aliases: aliasesOf(attachment, hostname) }];
      }),
      ...requested.map((attachment) => {
        const address = attachment.ipv4Address ?? findLease(leases, id, attachment)?.address;
        const aliases = aliasesOf(attachment, hostname);
        return { network: attachment.network, ...(address === undefined ? {} : { address }), aliases };
      }),
    ];
    return networks.length === 0
      ? []
      : [{ containerId: id, name, isRunning: isRunning || isRequester, networks }];
  });
}

function aliasesOf({ aliases = [] }: NetworkAttachment, hostname: string): string[] {
  return [...new Set([...aliases, hostname])].filter((name) => name !== '');
}

/** Returns the leases in a response. Each keeps the network reference from the container's configuration. */
export function leasesFromResponse(
  response: readonly WireAttachmentResult[],
  leases: readonly AddressLease[],
): AddressLease[] {
  return response.flatMap(({ containerId, network, given }): AddressLease[] => {
    if (given === undefined) {
      return [];
    }
    const { networkId, networkName, address } = given;
    const before = leases.find((lease) => lease.containerId === containerId && lease.networkId === networkId);
    const reference = network === networkId ? (before?.reference ?? network) : network;
    return [{ containerId, networkId, networkName, reference, address: address.split('/')[0] ?? address }];
  });
}

/** Returns the leases of running containers that were not persisted. Their addresses must not be allocated again. */
export function missingLeases(
  live: readonly Pick<LiveNetwork, 'request' | 'prepared'>[],
  leases: readonly AddressLease[],
): AddressLease[] {
  return live
    .filter(({ request }) => request.labels[TASK_ID_LABEL] === undefined)
    .flatMap(({ request: { containerId }, prepared: { interfaces } }) =>
      interfaces.flatMap(({ driver, networkId, networkName, ipv4Address = '' }): AddressLease[] => {
        const isLeased = findLease(leases, containerId, { network: networkId }) !== undefined;
        const [address = ''] = ipv4Address.split('/');
        return driver !== 'overlay' || isLeased || address === ''
          ? []
          : [{ containerId, networkId, networkName, reference: networkName, address }];
      }),
    );
}
