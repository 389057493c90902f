import { SwarmError, isDeepEqual, isSwarmError, unwrap } from '@skep/kernel';
import { staticAddressProblem, type Attachment, type Network, type NetworkAttachment } from '@skep/model';
import { encryptionProblemOf, isEncryptedNetwork } from '@skep/model/network-encryption';
import { addressOf, attachmentsOn, type ReadTx, type WriteTx } from '@skep/store';

import type { ControlEnv } from '../../core/commands/env.ts';
import { resolveNetwork } from '../../core/commands/resolve.ts';
import { nodeTitle } from '../../core/tasks/node-name.ts';
import type { AddressAllocator } from '../../placement/allocator/ipam.ts';
import { describeOwner } from './static-addresses.ts';

/** Maximum number of containers changed in one log entry. */
const CHANGES_MAX = 100;

/** A standalone container and the overlay networks that it has joined or requests. */
export interface NodeContainer {
  readonly containerId: string;
  readonly name: string;
  readonly isRunning: boolean;
  readonly networks: readonly AttachmentRequest[];
}

export interface AttachmentRequest {
  /** Name or ID. */
  readonly network: string;
  /** A static address, without prefix length. If absent, the container keeps its address or gets a free one. */
  readonly address?: string | undefined;
  readonly aliases: readonly string[];
}

/** The result of one {@link AttachmentRequest}. */
export type AttachmentResult = {
  readonly containerId: string;
  /** The name or ID from the request. */
  readonly network: string;
} & (
  | { readonly networkId: string; readonly networkName: string; readonly address: string }
  | { readonly error: SwarmError }
);

/**
 * Reconciles a node's attachments with `containers`, the full list of its standalone containers on overlay networks.
 * Releases the attachments of unlisted containers. Each request succeeds or fails independently. If `isComplete` is false,
 * the batch limit was reached and the caller repeats the call.
 */
export function setAttachments(
  tx: WriteTx,
  { nodeId, containers }: { readonly nodeId: string; readonly containers: readonly NodeContainer[] },
  env: ControlEnv & { readonly allocator: AddressAllocator },
): { readonly results: readonly AttachmentResult[]; readonly isComplete: boolean } {
  if (tx.get('node', nodeId) === undefined) {
    throw new SwarmError('not_found', `node ${nodeId} is not part of this cluster`);
  }
  const existing = new Map(
    tx.find('attachment', 'node', nodeId).map((attachment) => [attachment.containerId, attachment]),
  );
  const reportedIds = new Set(containers.map(({ containerId }) => containerId));
  let changes = 0;
  for (const { id, containerId } of existing.values()) {
    if (!reportedIds.has(containerId) && changes < CHANGES_MAX) {
      tx.remove('attachment', id);
      changes += 1;
    }
  }
  const results: AttachmentResult[] = [];
  for (const container of containers) {
    if (changes >= CHANGES_MAX) {
      return { results, isComplete: false };
    }
    const before = existing.get(container.containerId);
    const allocated = allocateAddresses(tx, container, { nodeId, before, allocator: env.allocator });
    results.push(...allocated.results);
    changes += writeAttachment(tx, { nodeId, container, before, networks: allocated.networks }, env) ? 1 : 0;
  }
  return { results, isComplete: changes < CHANGES_MAX };
}

/** Returns whether the store changed. */
function writeAttachment(
  tx: WriteTx,
  desired: {
    readonly nodeId: string;
    readonly container: NodeContainer;
    readonly before: Attachment | undefined;
    readonly networks: NetworkAttachment[];
  },
  env: ControlEnv,
): boolean {
  const { nodeId, before, networks } = desired;
  const { containerId, name, isRunning } = desired.container;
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

function allocateAddresses(
  tx: ReadTx,
  { containerId, networks }: NodeContainer,
  context: {
    readonly nodeId: string;
    readonly before: Attachment | undefined;
    readonly allocator: AddressAllocator;
  },
): { readonly results: AttachmentResult[]; readonly networks: NetworkAttachment[] } {
  const results: AttachmentResult[] = [];
  const joined = new Map<string, NetworkAttachment>();
  for (const request of networks) {
    try {
      const network = resolveNetwork(tx, request.network);
      const address = addressFor(tx, network, { request, ...context });
      const aliases = request.aliases.length > 0 ? { aliases: [...request.aliases] } : {};
      joined.set(network.id, { networkId: network.id, addresses: [address], ...aliases });
      const { name: networkName } = network.spec;
      results.push({ containerId, network: request.network, networkId: network.id, networkName, address });
    } catch (error) {
      if (!isSwarmError(error)) {
        throw error;
      }
      results.push({ containerId, network: request.network, error });
    }
  }
  return { results, networks: [...joined.values()] };
}

/** Returns an address in CIDR notation. @throws SwarmError if none can be allocated. */
function addressFor(
  tx: ReadTx,
  network: Network,
  context: {
    readonly nodeId: string;
    readonly request: AttachmentRequest;
    readonly before: Attachment | undefined;
    readonly allocator: AddressAllocator;
  },
): string {
  const { name, attachable } = network.spec;
  const staticIp = context.request.address;
  const held = context.before?.networks.find(({ networkId }) => networkId === network.id)?.addresses[0];
  if (held !== undefined && (staticIp === undefined || addressOf(held) === staticIp)) {
    return held;
  }
  if (attachable !== true) {
    throw new SwarmError('permission_denied', `network ${name} not manually attachable`);
  }

  const problem = isEncryptedNetwork(network.spec.driverOpts)
    ? encryptionProblemOf(tx.get('node', context.nodeId))
    : undefined;
  if (problem !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `network ${name} is encrypted, and this node cannot encrypt: ${problem}`,
    );
  }
  if (network.ipam === undefined) {
    throw new SwarmError('failed_precondition', `network ${name} has no subnet yet; try again in a moment`);
  }
  if (staticIp === undefined) {
    return unwrap(context.allocator.choose(tx, network));
  }
  return staticAddress(tx, network, staticIp);
}

function staticAddress(tx: ReadTx, network: Network, staticIp: string): string {
  const invalidAddress = (reason: string): SwarmError =>
    new SwarmError('invalid_argument', `network ${network.spec.name}: the address ${staticIp} ${reason}`);
  const configs = (network.ipam ?? []).map((pool) => {
    const configured = network.spec.ipam?.configs?.find(({ subnet }) => subnet === pool.subnet);
    return configured?.auxAddresses === undefined ? pool : { ...pool, auxAddresses: configured.auxAddresses };
  });
  const problem = staticAddressProblem(staticIp, configs);
  if (problem !== undefined) {
    throw invalidAddress(problem);
  }
  const owner = tx.ownerOfAddress(network.id, staticIp);
  if (owner !== undefined) {
    throw invalidAddress(`is in use by ${describeOwner(tx, owner)}; choose another address, or omit it`);
  }
  const pool = configs.find((config) => staticAddressProblem(staticIp, [config]) === undefined);
  return `${staticIp}/${pool?.subnet.split('/')[1] ?? ''}`;
}

/** Lists the containers on a network for an error message, such as `web on h2`. Returns undefined if there are none. */
export function containersOn(tx: ReadTx, networkId: string): string | undefined {
  const names = attachmentsOn(tx, networkId)
    .map(({ name, nodeId }) => `${name} on ${nodeTitle(tx, nodeId)}`)
    .sort();
  const shown = names.slice(0, 5).join(', ');
  return names.length === 0
    ? undefined
    : `${shown}${names.length > 5 ? ` and ${String(names.length - 5)} more` : ''}`;
}

export function removeAttachmentsOf(tx: WriteTx, nodeId: string): void {
  tx.find('attachment', 'node', nodeId).forEach(({ id }) => tx.remove('attachment', id));
}
