import { SwarmError, isDeepEqual, isSwarmError } from '@skep/kernel';
import { addressProblem, type Attachment, type Network, type NetworkAttachment } from '@skep/model';
import { addressOf, attachmentsOn, type ReadTx, type WriteTx } from '@skep/store';

import type { AddressPicker } from '../allocator/ipam.ts';
import { nameOfNode } from '../upgrade/plan.ts';
import type { ControlEnv } from './env.ts';
import { titleOfOwner } from './fixed-addresses.ts';
import { assertManagersSupport } from './manager-level.ts';
import { resolveNetwork } from './resolve.ts';

/** Maximum number of containers changed in one log entry. */
const CHANGES_MAX = 100;

/** A standalone container and the overlay networks that it has joined or requests. */
export interface NodeContainer {
  readonly containerId: string;
  readonly name: string;
  readonly isRunning: boolean;
  readonly networks: readonly WantedNetwork[];
}

export interface WantedNetwork {
  /** Name or ID. */
  readonly network: string;
  /** A static address, without prefix length. If absent, the container keeps its address or gets a free one. */
  readonly address?: string | undefined;
  readonly aliases: readonly string[];
}

/** The result of one {@link AttachmentRequest}. */
export type GivenPlace = {
  readonly containerId: string;
  /** The name or ID from the request. */
  readonly network: string;
} & (
  | { readonly networkId: string; readonly networkName: string; readonly address: string }
  | { readonly error: SwarmError }
);

/**
 * Reconciles a node's attachments with `containers`, the full list of its standalone containers on overlay networks.
 * Releases the attachments of unlisted containers. Each request succeeds or fails independently. If `isWhole` is false,
 * the batch limit was reached and the caller repeats the call.
 */
export function setAttachments(
  tx: WriteTx,
  { nodeId, containers }: { readonly nodeId: string; readonly containers: readonly NodeContainer[] },
  env: ControlEnv & { readonly picker: AddressPicker },
): { readonly places: readonly GivenPlace[]; readonly isWhole: boolean } {
  if (tx.get('node', nodeId) === undefined) {
    throw new SwarmError('not_found', `node ${nodeId} is not part of this cluster`);
  }
  const former = new Map(
    tx
      .list('attachment')
      .filter((attachment) => attachment.nodeId === nodeId)
      .map((attachment) => [attachment.containerId, attachment]),
  );
  const named = new Set(containers.map(({ containerId }) => containerId));
  let changes = 0;
  for (const { id, containerId } of former.values()) {
    if (!named.has(containerId) && changes < CHANGES_MAX) {
      tx.remove('attachment', id);
      changes += 1;
    }
  }
  const places: GivenPlace[] = [];
  for (const container of containers) {
    if (changes >= CHANGES_MAX) {
      return { places, isWhole: false };
    }
    const before = former.get(container.containerId);
    const given = givePlaces(tx, container, { before, picker: env.picker });
    places.push(...given.places);
    changes += store(tx, { nodeId, container, before, networks: given.networks }, env) ? 1 : 0;
  }
  return { places, isWhole: changes < CHANGES_MAX };
}

/** Returns whether the store changed. */
function store(
  tx: WriteTx,
  wanted: {
    readonly nodeId: string;
    readonly container: NodeContainer;
    readonly before: Attachment | undefined;
    readonly networks: NetworkAttachment[];
  },
  env: ControlEnv,
): boolean {
  const { nodeId, before, networks } = wanted;
  const { containerId, name, isRunning } = wanted.container;
  if (before === undefined) {
    if (networks.length > 0) {
      tx.create('attachment', { id: env.newId(), nodeId, containerId, name, isRunning, networks });
    }
    return networks.length > 0;
  }
  if (networks.length === 0) {
    return tx.remove('attachment', before.id);
  }
  if (isDeepEqual([before.name, before.isRunning, before.networks], [name, isRunning, networks])) {
    return false;
  }
  tx.patch('attachment', before.id, { name, isRunning, networks });
  return true;
}

function givePlaces(
  tx: ReadTx,
  { containerId, networks }: NodeContainer,
  from: { readonly before: Attachment | undefined; readonly picker: AddressPicker },
): { readonly places: GivenPlace[]; readonly networks: NetworkAttachment[] } {
  const places: GivenPlace[] = [];
  const joined = new Map<string, NetworkAttachment>();
  for (const wish of networks) {
    try {
      const network = resolveNetwork(tx, wish.network);
      const address = addressFor(tx, network, { wish, ...from });
      const aliases = wish.aliases.length > 0 ? { aliases: [...wish.aliases] } : {};
      joined.set(network.id, { networkId: network.id, addresses: [address], ...aliases });
      const { name: networkName } = network.spec;
      places.push({ containerId, network: wish.network, networkId: network.id, networkName, address });
    } catch (error) {
      if (!isSwarmError(error)) {
        throw error;
      }
      places.push({ containerId, network: wish.network, error });
    }
  }
  return { places, networks: [...joined.values()] };
}

/** Returns an address in CIDR notation. @throws SwarmError if none can be allocated. */
function addressFor(
  tx: ReadTx,
  network: Network,
  given: {
    readonly wish: WantedNetwork;
    readonly before: Attachment | undefined;
    readonly picker: AddressPicker;
  },
): string {
  const { name, attachable } = network.spec;
  const wanted = given.wish.address;
  const held = given.before?.networks.find(({ networkId }) => networkId === network.id)?.addresses[0];
  if (held !== undefined && (wanted === undefined || addressOf(held) === wanted)) {
    return held;
  }
  if (attachable !== true) {
    throw new SwarmError('permission_denied', `network ${name} not manually attachable`);
  }
  assertManagersSupport(tx, 'attachments', 'standalone containers on overlay networks');
  if (network.ipam === undefined) {
    throw new SwarmError('failed_precondition', `network ${name} has no subnet yet; try again in a moment`);
  }
  if (wanted === undefined) {
    const chosen = given.picker.choose(tx, network);
    if (!chosen.ok) {
      throw chosen.error;
    }
    return chosen.value;
  }
  return fixedAddress(tx, network, wanted);
}

function fixedAddress(tx: ReadTx, network: Network, wanted: string): string {
  const refuse = (reason: string): SwarmError =>
    new SwarmError('invalid_argument', `network ${network.spec.name}: the address ${wanted} ${reason}`);
  const configs = (network.ipam ?? []).map((pool) => {
    const own = network.spec.ipam?.configs?.find(({ subnet }) => subnet === pool.subnet);
    return own?.auxAddresses === undefined ? pool : { ...pool, auxAddresses: own.auxAddresses };
  });
  const problem = addressProblem(wanted, configs);
  if (problem !== undefined) {
    throw refuse(problem);
  }
  const owner = tx.ownerOfAddress(network.id, wanted);
  if (owner !== undefined) {
    throw refuse(`is in use by ${titleOfOwner(tx, owner)}; choose another address, or omit it`);
  }
  const pool = configs.find((config) => addressProblem(wanted, [config]) === undefined);
  return `${wanted}/${pool?.subnet.split('/')[1] ?? ''}`;
}

/** Lists the containers on a network for an error message, such as `web on h2`. Returns undefined if there are none. */
export function containersOn(tx: ReadTx, networkId: string): string | undefined {
  const names = attachmentsOn(tx, networkId)
    .map(({ name, nodeId }) => {
      const node = tx.get('node', nodeId);
      return `${name} on ${node === undefined ? nodeId : nameOfNode(node)}`;
    })
    .sort();
  const shown = names.slice(0, 5).join(', ');
  return names.length === 0
    ? undefined
    : `${shown}${names.length > 5 ? ` and ${String(names.length - 5)} more` : ''}`;
}

/** Releases the attachments of a removed node. */
export function removeAttachmentsOf(tx: WriteTx, nodeId: string): void {
  for (const attachment of tx.list('attachment')) {
    if (attachment.nodeId === nodeId) {
      tx.remove('attachment', attachment.id);
    }
  }
}
