import { getSystemErrorMessage } from 'node:util';

import { Mutex } from '@skep/io/concurrency';
import { errnoName } from '@skep/io/libc/errno';
import { SwarmError } from '@skep/kernel';

import {
  closeFd,
  openFilterSocket,
  openRouteSocket,
  receiveNotification,
  receiveNow,
  requestErrorMessages,
  sendBlocking,
} from './libc.ts';
import { decodeAcks, encodeBatch } from './netlink.ts';
import type { NetlinkAck, NetlinkRequest } from './netlink.ts';

/** Shared receive buffer. Each datagram is decoded at once. */
const datagram = Buffer.alloc(64 * 1024);

/** Link and route requests all wait for the RTNL lock, so more than one thread would only block. */
const routeMutex = new Mutex();

export interface NetlinkFailure {
  readonly request: NetlinkRequest;
  readonly errno: number;
  readonly reason: string;
}

/** A netlink socket for rtnetlink or netfilter. It stays bound to the namespace in which it was opened. */
export class NetlinkSocket {
  readonly #protocol: 'routes' | 'filters';
  readonly #fd: number;
  #sequence = 1;
  #hasErrorMessages = false;

  constructor(protocol: 'routes' | 'filters') {
    this.#protocol = protocol;
    this.#fd = protocol === 'routes' ? openRouteSocket() : openFilterSocket();
  }

  /**
   * Sends the requests in order from a worker thread, because the kernel can hold the RTNL lock for long while it
   * destroys other namespaces. @throws SwarmError `unavailable` for the first rejected request. Later ones were still
   * attempted.
   */
  async request(requests: readonly NetlinkRequest[]): Promise<void> {
    // The kernel rejects an empty message.
    if (requests.length === 0) {
      return;
    }
    const first = this.#sequence;
    this.#sequence += requests.length;
    await this.#send(encodeBatch(requests, first));
    const acknowledged = requests.filter(({ isSilent = false }) => !isSilent);
    const failure = this.#readAcks(acknowledged.length).find((ack) => ack.errno !== 0);
    if (failure !== undefined) {
      const what = requests[failure.sequence - first]?.what ?? 'process a request';
      throw new SwarmError('unavailable', `the kernel failed to ${what} (${errnoName(failure.errno)})`, {
        details: { errno: failure.errno },
      });
    }
  }

  /**
   * Like {@link request}, but returns all failures, and requests no acknowledgement for a success. Calls must not overlap.
   * @throws SwarmError `unavailable` if errors were lost.
   */
  async attempt(requests: readonly NetlinkRequest[]): Promise<NetlinkFailure[]> {
    if (requests.length === 0) {
      return [];
    }
    if (!this.#hasErrorMessages) {
      this.#hasErrorMessages = true;
      requestErrorMessages(this.#fd);
    }
    await this.#send(
      encodeBatch(
        requests.map((request) => ({ ...request, isSilent: true })),
        0,
      ),
    );
    const failures: NetlinkFailure[] = [];
    let isComplete = true;
    for (let length; (length = receiveNotification(this.#fd, datagram)) !== 0;) {
      isComplete &&= length !== 'lost';
      for (const { sequence, errno, message } of length === 'lost'
        ? []
        : decodeAcks(datagram.subarray(0, length))) {
        const request = requests[sequence];
        if (request !== undefined && errno !== 0 && errno !== request.ignoredErrno) {
          failures.push({ request, errno, reason: message ?? getSystemErrorMessage(-errno) });
        }
      }
    }
    if (!isComplete) {
      throw new SwarmError('unavailable', 'the kernel rejected more netlink requests than it could report');
    }
    return failures;
  }

  close(): void {
    closeFd(this.#fd);
  }

  #send(batch: Buffer): Promise<void> {
    if (this.#protocol === 'filters') {
      return sendBlocking(this.#fd, batch);
    }
    return routeMutex.run(() => sendBlocking(this.#fd, batch));
  }

  /**
   * All acknowledgements are queued once the send returns, because the kernel processes a batch in the sender's thread.
   */
  #readAcks(count: number): NetlinkAck[] {
    const acks: NetlinkAck[] = [];
    while (acks.length < count) {
      const length = receiveNow(this.#fd, datagram);
      if (length <= 0) {
        throw new SwarmError('unavailable', 'the kernel did not acknowledge all netlink requests');
      }
      acks.push(...decodeAcks(datagram.subarray(0, length)));
    }
    return acks;
  }
}
