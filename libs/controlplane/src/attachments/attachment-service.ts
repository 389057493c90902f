import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';
import { AddressAllocator, resolveNetwork, setAttachments, type AttachmentResult } from '@skep/orchestrator';
import {
  AttachmentsQuestion,
  decodeFrame,
  encodeFrame,
  toWireError,
  type AttachmentPlace,
  type AttachmentsAnswer,
  type WireContainer,
  type WireNetwork,
} from '@skep/wire';
import type { Logger } from 'pino';

import type { PartPorts } from '../control-plane-options.ts';
import { systemContext } from '../dispatcher/node-status.ts';
import { toWireNetwork } from '../dispatcher/wire-objects.ts';
import { notLeader } from '../not-leader.ts';
import { answerOne } from '../transport/answer-one.ts';
import type { Channel } from '../transport/channel.ts';

export type AttachmentPorts = Pick<PartPorts, 'newId' | 'view' | 'update' | 'leaderAddr' | 'isLeader'> & {
  readonly log: Logger;
};

/** Gives addresses on networks of the cluster to containers that are no tasks, as their nodes tell of them. */
export class AttachmentService {
  readonly #ports: AttachmentPorts;
  readonly #allocator = new AddressAllocator();

  constructor(ports: AttachmentPorts) {
    this.#ports = ports;
  }

  /** Takes a connection to `ATTACHMENTS_PATH`. */
  accept(channel: Channel): void {
    answerOne(channel, async (frame) => encodeFrame(await this.#answerOrRefuse(channel, frame)));
  }

  async #answerOrRefuse(channel: Channel, frame: Uint8Array): Promise<AttachmentsAnswer> {
    const nodeId = channel.peer?.nodeId ?? '';
    try {
      const question = decodeFrame(AttachmentsQuestion, frame);
      if (question.t === 'network') {
        const network = this.find(question.network);
        return network === undefined ? { t: 'network' } : { t: 'network', network };
      }
      const places = await this.answer(
        { nodeId, from: channel.remoteAddress },
        question.containers,
        () => channel.isOpen,
      );
      return { t: 'attached', places };
    } catch (error) {
      this.#ports.log.info({ nodeId, err: errorMessage(error) }, 'failed to attach the containers of a node');
      return { t: 'refused', error: toWireError(error) };
    }
  }

  /** An attachable network; others are none of the host's business. */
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
   * @param isWaiting whether the node still listens: one that has hung up may have asked anew meanwhile, and its newer
   *   list must not be undone by this one.
   * @throws SwarmError `not_leader`, `not_found` for a node that was removed.
   */
  async answer(
    node: { readonly nodeId: string; readonly from: string },
    containers: readonly WireContainer[],
    isWaiting: () => boolean,
  ): Promise<AttachmentPlace[]> {
    const { nodeId, from } = node;
    if (!this.#ports.isLeader()) {
      throw notLeader(this.#ports.leaderAddr());
    }
    const env = { newId: this.#ports.newId, allocator: this.#allocator };
    for (;;) {
      const context = systemContext<ReturnType<typeof setAttachments>>(this.#ports, {
        name: `node:${nodeId}`,
        from,
      });
      const { value } = await this.#ports.update(context, (tx) => {
        if (!isWaiting()) {
          throw new SwarmError('unavailable', 'the node has disconnected');
        }
        return setAttachments(tx, { nodeId, containers }, env);
      });
      if (value.isWhole) {
        return value.places.map(toWire);
      }
    }
  }
}

function toWire(place: AttachmentResult): AttachmentPlace {
  const { containerId, network } = place;
  if ('error' in place) {
    return { containerId, network, error: toWireError(place.error) };
  }
  const { networkId, networkName, address } = place;
  return { containerId, network, given: { networkId, networkName, address } };
}
