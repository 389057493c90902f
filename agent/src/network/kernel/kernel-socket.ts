import { Mutex } from '@skep/io/concurrency';
import { errnoName } from '@skep/io/libc/errno';
import { SwarmError } from '@skep/kernel';

import { closeFd, openFilterSocket, openRouteSocket, receiveNow, sendBlocking } from './libc.ts';
import { decodeAnswers, encodeBatch } from './netlink.ts';
import type { NetlinkAnswer, NetlinkRequest } from './netlink.ts';

/** For one answer at a time, which is read at once. */
const datagram = Buffer.alloc(64 * 1024);

/** Batches about links and routes all wait behind the kernel's one lock for them: more than one thread would only wait. */
const routeMutex = new Mutex();

/**
 * A socket to the kernel's networks: its links and routes, or its filters. It speaks for the namespace in which its
 * maker's thread was when it was opened, wherever that thread is later.
 */
export class KernelSocket {
  readonly #about: 'routes' | 'filters';
  readonly #fd: number;
  #sequence = 1;

  constructor(about: 'routes' | 'filters') {
    this.#about = about;
    this.#fd = about === 'routes' ? openRouteSocket() : openFilterSocket();
  }

  /**
   * Does all requests in their order, in a thread of their own: the kernel may hold its lock for long when it ends
   * other namespaces. @throws SwarmError `unavailable` that names the first refused one; those behind it were tried too.
   */
  async request(requests: readonly NetlinkRequest[]): Promise<void> {
    const first = this.#sequence;
    this.#sequence += requests.length;
    await this.#send(encodeBatch(requests, first));
    const answered = requests.filter(({ isSilent = false }) => !isSilent);
    const failure = this.#answers(answered.length).find((answer) => answer.errno !== 0);
    if (failure !== undefined) {
      const what = requests[failure.sequence - first]?.what ?? 'process a request';
      throw new SwarmError('unavailable', `the kernel failed to ${what} (${errnoName(failure.errno)})`, {
        details: { errno: failure.errno },
      });
    }
  }

  close(): void {
    closeFd(this.#fd);
  }

  #send(batch: Buffer): Promise<void> {
    if (this.#about === 'filters') {
      return sendBlocking(this.#fd, batch);
    }
    return routeMutex.run(() => sendBlocking(this.#fd, batch));
  }

  /** All answers wait when a batch has been sent: the kernel works in the sender's thread. */
  #answers(count: number): NetlinkAnswer[] {
    const answers: NetlinkAnswer[] = [];
    while (answers.length < count) {
      const length = receiveNow(this.#fd, datagram);
      if (length <= 0) {
        throw new SwarmError('unavailable', 'the kernel did not acknowledge all netlink requests');
      }
      answers.push(...decodeAnswers(datagram.subarray(0, length)));
    }
    return answers;
  }
}
