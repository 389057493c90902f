import { SwarmError, isSwarmError } from '@skep/kernel';
import { AddressAllocator } from '@skep/orchestrator';
import { resolveNetwork } from '@skep/orchestrator/core/commands/resolve';
import { setAttachments, type AttachmentResult } from '@skep/orchestrator/features/networks/attachment';
import {
  toWireError,
  type WireAttachmentResult,
  type RpcRequest,
  type RpcResponse,
  type WireNetwork,
} from '@skep/wire';

import type { ComponentPorts } from '../../consensus/state/state-access.ts';
import type { RpcContext } from '../../transport/rpc-server.ts';
import { toWireNetwork } from '../dispatcher/assignments/wire-objects.ts';
import { systemContext } from '../dispatcher/nodes/node-status.ts';

export type AttachmentPorts = Pick<ComponentPorts, 'newId' | 'view' | 'update'>;

/** Allocates overlay network addresses for the standalone containers that nodes report. */
export class AttachmentService {
  readonly #ports: AttachmentPorts;
  readonly #allocator = new AddressAllocator();

  constructor(ports: AttachmentPorts) {
    this.#ports = ports;
  }

  /** Returns a network if it is attachable. Other networks are hidden from hosts. */
  find(reference: string): WireNetwork | undefined {
    try {
      const network = this.#ports.view((tx) => resolveNetwork(tx, reference));
      return network.spec.attachable === true ? toWireNetwork(network) : undefined;
    } catch (error) {
      if (isSwarmError(error)) {
        return undefined;
      }
      throw error;
    }
  }

  /**
   * Replaces the attachments of a node.
   * @throws SwarmError `not_found` for a node that was removed.
   */
  async set(
    { containers }: RpcRequest<'setAttachments'>,
    { nodeId, channel }: RpcContext,
  ): Promise<RpcResponse<'setAttachments'>> {
    const env = { newId: this.#ports.newId, allocator: this.#allocator };
    for (;;) {
      const context = systemContext<ReturnType<typeof setAttachments>>(this.#ports, {
        name: `node:${nodeId}`,
        from: channel.remoteAddress,
      });
      const { value } = await this.#ports.update(context, (tx) => {
        // A node that has disconnected may have sent a newer list, which this one must not overwrite.
        if (!channel.isOpen) {
          throw new SwarmError('unavailable', 'the node has disconnected');
        }
        return setAttachments(tx, { nodeId, containers }, env);
      });
      if (value.isComplete) {
        return { t: 'attached', places: value.results.map(toWire) };
      }
    }
  }
}

function toWire(result: AttachmentResult): WireAttachmentResult {
  const { containerId, network } = result;
  if ('error' in result) {
    return { containerId, network, error: toWireError(result.error) };
  }
  const { networkId, networkName, address } = result;
  return { containerId, network, given: { networkId, networkName, address } };
}
