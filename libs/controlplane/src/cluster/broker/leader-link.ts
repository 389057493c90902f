import { SwarmError, defined, errorMessage } from '@skep/kernel';
import { decodeFrame, encodeFrame, fromWireError } from '@skep/wire';
import type { Logger } from 'pino';

import type { Channel } from '../../transport/channel.ts';
import type { LeaderAddress } from '../membership/manager-list.ts';
import {
  FORWARD_BODY_BYTES_MAX,
  LeaderMessage,
  type FollowerMessage,
  type ForwardedResponse,
  type ForwardedRequest,
} from './channel-messages.ts';

const REQUEST_TIMEOUT_MS = 30_000;
/** The maximum number of forwarded requests in flight. */
const REQUESTS_MAX = 2_000;
const RETRY_MS = 250;

export interface LeaderLinkPorts {
  readonly log: Logger;
  dial(leader: LeaderAddress): Promise<Channel>;
  /** The API URL of this manager, announced to the leader. */
  readonly apiUrl: string | undefined;
  /** Called when the leader reports that this manager's state has diverged. */
  diverged(logIndex: number, digest: string): void;
}

interface PendingRequest {
  readonly resolve: (response: ForwardedResponse) => void;
  readonly reject: (error: SwarmError) => void;
  readonly timer: NodeJS.Timeout;
}

/**
 * A follower's persistent connection to the leader. It carries forwarded API requests, announcements and state digests.
 */
export class LeaderLink {
  readonly #ports: LeaderLinkPorts;
  readonly #pending = new Map<number, PendingRequest>();
  #apiUrl: string | undefined;
  #leader: LeaderAddress | undefined;
  #channel: Channel | undefined;
  #dialling: Promise<Channel> | undefined;
  #retry: NodeJS.Timeout | undefined;
  #nextId = 1;
  #isStopped = false;

  constructor(ports: LeaderLinkPorts) {
    this.#ports = ports;
    this.#apiUrl = ports.apiUrl;
  }

  /** Called after an address change. Reconnects, because the connection from the old address is dead. */
  setApiUrl(apiUrl: string | undefined): void {
    this.#apiUrl = apiUrl;
    this.#disconnect('the address of this manager changed');
    if (this.#leader !== undefined) {
      this.#connectInBackground();
    }
  }

  /** Connects to the given leader. Undefined if there is none, or if this manager is the leader. */
  setLeader(leader: LeaderAddress | undefined): void {
    if (leader?.nodeId === this.#leader?.nodeId && leader?.addr === this.#leader?.addr) {
      return;
    }
    this.#leader = leader;
    this.#disconnect('the leader changed');
    if (leader !== undefined) {
      this.#connectInBackground();
    }
  }

  sendDigest(logIndex: number, digest: string): void {
    this.#channel?.send(encodeFrame({ t: 'digest', logIndex, digest } satisfies FollowerMessage));
  }

  /**
   * Sends a request to the leader, which executes it only in `term`.
   * @throws SwarmError `unavailable` (`details.isSent` is false if the leader cannot have received the request, so a
   * retry is safe, and true if the outcome is unknown), `deadline_exceeded`, `too_large`, `resource_exhausted`.
   */
  async forward(request: ForwardedRequest, term: number): Promise<ForwardedResponse> {
    if ((request.body?.byteLength ?? 0) > FORWARD_BODY_BYTES_MAX) {
      throw new SwarmError('too_large', 'the request body exceeds 10 MiB');
    }
    if (this.#pending.size >= REQUESTS_MAX) {
      throw new SwarmError('resource_exhausted', 'too many requests are waiting for the leader; try again');
    }
    const channel = await this.#connect().catch((error: unknown) => {
      throw new SwarmError('unavailable', errorMessage(error), { cause: error, details: { isSent: false } });
    });
    const id = this.#nextId;
    this.#nextId += 1;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#pending.delete(id);
        reject(
          new SwarmError(
            'deadline_exceeded',
            'the leader did not respond within 30s; the change may still be applied',
          ),
        );
      }, REQUEST_TIMEOUT_MS);
      this.#pending.set(id, { resolve, reject, timer });
      const { method, path, headers, body, principal } = request;
      channel.send(
        encodeFrame(
          defined({
            t: 'request',
            id,
            term,
            method,
            path,
            headers: { ...headers },
            body,
            principal,
          }) satisfies FollowerMessage,
        ),
      );
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#leader = undefined;
    this.#disconnect('this manager is stopping');
  }

  #disconnect(reason: string): void {
    clearTimeout(this.#retry);
    const channel = this.#channel;
    this.#channel = undefined;
    this.#dialling = undefined;
    channel?.close(1000, reason);
    for (const { reject, timer } of this.#pending.values()) {
      clearTimeout(timer);
      reject(
        new SwarmError(
          'unavailable',
          `no response from the leader: ${reason}; check the current state before retrying`,
          { details: { isSent: true } },
        ),
      );
    }
    this.#pending.clear();
  }

  #connectInBackground(): void {
    this.#connect().catch((error: unknown) => {
      if (this.#leader !== undefined && !this.#isStopped) {
        this.#ports.log.debug(
          { leader: this.#leader.addr, err: errorMessage(error) },
          'failed to connect to the leader',
        );
        this.#retry = setTimeout(() => {
          this.#connectInBackground();
        }, RETRY_MS);
      }
    });
  }

  async #connect(): Promise<Channel> {
    const leader = this.#leader;
    if (leader === undefined) {
      throw new SwarmError('unavailable', 'the cluster has no leader; try again in a moment');
    }
    if (this.#channel?.isOpen === true) {
      return this.#channel;
    }
    this.#dialling ??= this.#dial(leader).finally(() => {
      this.#dialling = undefined;
    });
    return this.#dialling;
  }

  async #dial(leader: LeaderAddress): Promise<Channel> {
    const channel = await this.#ports.dial(leader);
    if (this.#leader !== leader) {
      channel.close();
      throw new SwarmError('unavailable', 'the leader changed during the request; try again');
    }
    this.#channel = channel;
    channel.onFrame((frame) => {
      this.#receive(channel, frame);
    });
    channel.onClose(() => {
      if (this.#channel === channel) {
        this.#disconnect('the connection to the leader was lost');
        this.#retry = setTimeout(() => {
          if (this.#leader !== undefined) {
            this.#connectInBackground();
          }
        }, RETRY_MS);
      }
    });
    const announcement: FollowerMessage = defined({ t: 'announce', apiUrl: this.#apiUrl });
    channel.send(encodeFrame(announcement));
    return channel;
  }

  #receive(channel: Channel, frame: Uint8Array): void {
    try {
      const message = decodeFrame(LeaderMessage, frame);
      if (message.t === 'diverged') {
        this.#ports.diverged(message.logIndex, message.digest);
        return;
      }
      const pending = this.#pending.get(message.id);
      if (pending === undefined) {
        return;
      }
      this.#pending.delete(message.id);
      clearTimeout(pending.timer);
      if (message.t === 'error') {
        pending.reject(fromWireError(message.error));
      } else {
        pending.resolve({ status: message.status, headers: message.headers, body: message.body });
      }
    } catch (error) {
      this.#ports.log.error({ err: errorMessage(error) }, 'rejected a frame from the leader');
      channel.close(1008, 'frame refused');
    }
  }
}
