import type { AttachmentPlace, WireContainer } from '@skep/wire';

import type { LiveNetwork, NetworkAttachment } from '../engine/api/network-provider.ts';
import { TASK_ID_LABEL } from './container-plan.ts';

/** An overlay network address that the managers allocated to a standalone container on this host. */
export interface HeldPlace {
  readonly containerId: string;
  readonly networkId: string;
  readonly networkName: string;
  /** The name or ID by which the container's configuration refers to the network. */
  readonly reference: string;
  /** Without prefix length. */
  readonly address: string;
}

/** A container on this host, with its configured networks. */
export interface SeenContainer {
  readonly id: string;
  readonly name: string;
  readonly hostname: string;
  readonly isRunning: boolean;
  readonly attachments: readonly NetworkAttachment[];
}

/** The networks that a container is about to join. */
export interface Wish {
  readonly containerId: string;
  readonly attachments: readonly NetworkAttachment[];
}

/** Returns a container's lease on the network that an attachment names. */
export function placeOf(
  held: readonly HeldPlace[],
  containerId: string,
  { network }: Pick<NetworkAttachment, 'network'>,
): HeldPlace | undefined {
  return held.find(
    (place) =>
      place.containerId === containerId &&
      [place.networkId, place.networkName, place.reference].includes(network),
  );
}

/** Builds the report for the managers: the existing containers that have a lease or a pending request. */
export function listToTell(
  containers: readonly SeenContainer[],
  held: readonly HeldPlace[],
  wish?: Wish,
): WireContainer[] {
  return containers.flatMap((container): WireContainer[] => {
    const { id, name, hostname, isRunning } = container;
    const isWishing = id === wish?.containerId;
    const wanted = isWishing ? wish.attachments : [];
    const others = container.attachments.filter(
      ({ network }) => !wanted.some((attachment) => attachment.network === network),
    );
    const networks = [
      ...others.flatMap((attachment) => {
        const place = placeOf(held, id, attachment);
        return place === undefined
          ? []
          : [{ network: place.networkId, address: place.address, aliases: aliasesOf(attachment, hostname) }];
      }),
      ...wanted.map((attachment) => {
        const address = attachment.ipv4Address ?? placeOf(held, id, attachment)?.address;
        const aliases = aliasesOf(attachment, hostname);
        return { network: attachment.network, ...(address === undefined ? {} : { address }), aliases };
      }),
    ];
    return networks.length === 0
      ? []
      : [{ containerId: id, name, isRunning: isRunning || isWishing, networks }];
  });
}

function aliasesOf({ aliases = [] }: NetworkAttachment, hostname: string): string[] {
  return [...new Set([...aliases, hostname])].filter((name) => name !== '');
}

/** Returns the leases in a response. Each keeps the network reference from the container's configuration. */
export function placesAfter(answer: readonly AttachmentPlace[], held: readonly HeldPlace[]): HeldPlace[] {
  return answer.flatMap(({ containerId, network, given }): HeldPlace[] => {
    if (given === undefined) {
      return [];
    }
    const { networkId, networkName, address } = given;
    const before = held.find((place) => place.containerId === containerId && place.networkId === networkId);
    const reference = network === networkId ? (before?.reference ?? network) : network;
    return [{ containerId, networkId, networkName, reference, address: address.split('/')[0] ?? address }];
  });
}

/** Returns the leases of running containers that were not persisted. Their addresses must not be allocated again. */
export function missingPlaces(
  live: readonly Pick<LiveNetwork, 'request' | 'prepared'>[],
  held: readonly HeldPlace[],
): HeldPlace[] {
  return live
    .filter(({ request }) => request.labels[TASK_ID_LABEL] === undefined)
    .flatMap(({ request: { containerId }, prepared: { interfaces } }) =>
      interfaces.flatMap(({ driver, networkId, networkName, ipv4Address = '' }): HeldPlace[] => {
        const isHeld = placeOf(held, containerId, { network: networkId }) !== undefined;
        const [address = ''] = ipv4Address.split('/');
        return driver !== 'overlay' || isHeld || address === ''
          ? []
          : [{ containerId, networkId, networkName, reference: networkName, address }];
      }),
    );
}
