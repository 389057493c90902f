import type { Channel } from '../../../transport/channel.ts';

/**
 * Sends frames in order, and pauses under backpressure. A source is read only as fast as the peer receives it. If several
 * queues share a channel, each sends at least one frame whenever the channel drains.
 */
export class FrameQueue {
  readonly #channel: Pick<Channel, 'send'>;
  readonly #sources: Iterator<Uint8Array>[] = [];
  #isBlocked = false;

  constructor(channel: Pick<Channel, 'send'>) {
    this.#channel = channel;
  }

  push(frames: Iterable<Uint8Array>): void {
    this.#sources.push(frames[Symbol.iterator]());
    this.flush();
  }

  /** Called when the send buffer has drained. */
  unblock(): void {
    this.#isBlocked = false;
  }

  /** Returns true if all frames are sent and the channel accepts more. */
  flush(): boolean {
    while (!this.#isBlocked && this.#sources[0] !== undefined) {
      const next = this.#sources[0].next();
      if (next.done === true) {
        this.#sources.shift();
      } else {
        this.#isBlocked = !this.#channel.send(next.value);
      }
    }
    return !this.#isBlocked;
  }
}
