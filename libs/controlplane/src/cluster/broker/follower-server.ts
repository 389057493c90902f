import { SwarmError, defined, errorMessage } from '@skep/kernel';
import { decodeFrame, encodeFrame, toWireError } from '@skep/wire';
import type { Logger } from 'pino';

import { reportedLevel, type Channel } from '../../transport/channel.ts';
import { staleTermError } from '../../transport/leader-errors.ts';
import type { Announcement } from '../membership/membership-controller.ts';
import {
  FORWARD_BODY_BYTES_MAX,
  FollowerMessage,
  type LeaderMessage,
  type ForwardedResponse,
  type ForwardedRequestHandler,
} from './channel-messages.ts';
import type { StreamChannel, StreamRequest } from './stream-api.ts';
import { serveStream } from './stream-relay.ts';

export interface FollowerServerPorts {
  readonly log: Logger;
  isLeader(): boolean;
  term(): number;
  handler(): ForwardedRequestHandler | undefined;
  openStream(request: StreamRequest): StreamChannel;
  announced(nodeId: string, announcement: Announcement): void;
  digest(nodeId: string, logIndex: number, digest: string): void;
}

/** Serves `/channel` on the leader: the requests and streams that followers forward. */
export class FollowerServer {
  readonly #ports: FollowerServerPorts;
  readonly #channels = new Map<string, Channel>();
  /** The term of each forwarded request in flight, by request ID. */
  readonly #terms = new Map<string, number>();

  constructor(ports: FollowerServerPorts) {
    this.#ports = ports;
  }

  acceptStream(channel: Channel): void {
    serveStream(channel, (request) => {
      this.#assertLeader();
      return this.#ports.openStream(request);
    });
  }

  acceptRequests(channel: Channel): void {
    const nodeId = channel.peer?.nodeId ?? '';
    this.#channels.set(nodeId, channel);
    channel.onClose(() => {
      if (this.#channels.get(nodeId) === channel) {
        this.#channels.delete(nodeId);
      }
    });
    channel.onFrame((frame) => {
      this.#receive(channel, nodeId, frame);
    });
  }

  /** Notifies a manager that its state has diverged. */
  sendDiverged(nodeId: string, logIndex: number, digest: string): void {
    this.#channels
      .get(nodeId)
      ?.send(encodeFrame({ t: 'diverged', logIndex, digest } satisfies LeaderMessage));
  }

  /**
   * Returns the only term in which a forwarded request may make changes. Once a later term begins, the follower
   * considers the request not applied and may retry it. Undefined for requests from this manager's clients.
   */
  termOf(requestId: string): number | undefined {
    return this.#terms.get(requestId);
  }

  #assertLeader(): void {
    if (!this.#ports.isLeader()) {
      throw new SwarmError('not_leader', 'this manager is no longer the leader');
    }
  }

  #receive(channel: Channel, nodeId: string, frame: Uint8Array): void {
    let message: FollowerMessage;
    try {
      message = decodeFrame(FollowerMessage, frame);
    } catch (error) {
      this.#ports.log.error({ nodeId, err: errorMessage(error) }, 'rejected a frame from a manager');
      channel.close(1008, 'frame refused');
      return;
    }
    switch (message.t) {
      case 'announce':
        this.#ports.announced(nodeId, { apiUrl: message.apiUrl, level: reportedLevel(channel) });
        return;
      case 'digest':
        this.#ports.digest(nodeId, message.logIndex, message.digest);
        return;
      case 'request':
        void this.#respond(message, nodeId).then((response) => {
          channel.send(encodeFrame(response));
        });
        return;
    }
  }

  async #respond(
    message: Extract<FollowerMessage, { t: 'request' }>,
    nodeId: string,
  ): Promise<LeaderMessage> {
    const { t: _tag, id, term, ...request } = message;
    const requestId = message.headers['x-request-id'];
    try {
      if (requestId !== undefined) {
        this.#terms.set(requestId, term);
      }
      this.#assertLeader();
      if (this.#ports.term() !== term) {
        throw staleTermError();
      }
      const handler = this.#ports.handler();
      if (handler === undefined) {
        throw new SwarmError('unavailable', "the leader's API is still starting; try again");
      }
      const response: ForwardedResponse = await handler(defined(request), nodeId);
      if (response.body.byteLength > FORWARD_BODY_BYTES_MAX) {
        throw new SwarmError('too_large', 'the response exceeds 10 MiB; request less data');
      }
      return {
        t: 'answer',
        id,
        status: response.status,
        headers: { ...response.headers },
        body: response.body,
      };
    } catch (error) {
      return { t: 'error', id, error: toWireError(error) };
    } finally {
      this.#terms.delete(requestId ?? '');
    }
  }
}
