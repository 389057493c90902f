import type { RpcSocket } from '@skep/wire';

/** The type of a message is at its start. */
const TYPE_BYTES = 24;

type Listener = (frame: Uint8Array) => void;

const isAssignments = (frame: Uint8Array): boolean =>
  Buffer.from(frame.subarray(0, TYPE_BYTES)).includes('assignments');

/**
 * Delivers the assignments of one agent per iteration of the event loop. Real agents do not share a CPU, so the work of
 * some must not keep others from connecting. Other messages overtake assignments, as they do on the leader.
 */
export class FairDelivery {
  /** Oldest first. */
  readonly #queues = new Map<Listener, Uint8Array[]>();
  #isScheduled = false;

  /** Applies to the listeners that are added later. */
  attach(socket: RpcSocket): void {
    const on = socket.on.bind(socket) as (event: string, listener: Listener) => unknown;
    Object.assign(socket, {
      on: (event: string, listener: Listener) => {
        if (event !== 'message') {
          return on(event, listener);
        }
        on('close', () => this.#queues.delete(listener));
        return on(event, (frame) => (isAssignments(frame) ? this.#add(listener, frame) : listener(frame)));
      },
    });
  }

  #add(listener: Listener, frame: Uint8Array): void {
    const frames = this.#queues.get(listener) ?? [];
    frames.push(frame);
    this.#queues.set(listener, frames);
    this.#schedule();
  }

  #schedule(): void {
    if (!this.#isScheduled && this.#queues.size > 0) {
      this.#isScheduled = true;
      setImmediate(() => this.#deliverNext());
    }
  }

  #deliverNext(): void {
    const [next] = this.#queues;
    this.#isScheduled = false;
    if (next !== undefined) {
      const [listener, frames] = next;
      this.#queues.delete(listener);
      frames.forEach((frame) => listener(frame));
    }
    this.#schedule();
  }
}
