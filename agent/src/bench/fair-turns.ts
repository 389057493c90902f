import type { Timers } from '@skep/kernel';
import type { RpcSocket } from '@skep/wire';

/** The type of a message is at its start. */
const TYPE_BYTES = 24;

type Listener = (frame: Uint8Array) => void;

const isAssignments = (frame: Uint8Array): boolean =>
  Buffer.from(frame.subarray(0, TYPE_BYTES)).includes('assignments');

/**
 * Runs the heavy work of one agent per iteration of the event loop. Real agents do not share a CPU, so the work of some
 * must not keep others from connecting, or make their session thread conclude that they hang.
 */
export class FairTurns {
  /** The waiting work of each socket or timer, oldest first. */
  readonly #queues = new Map<object, (() => void)[]>();
  #isScheduled = false;

  /** Makes assignments wait for a turn, for the listeners that are added later. Other messages overtake them, as they do on the leader. */
  attach(socket: RpcSocket): void {
    const on = socket.on.bind(socket) as (event: string, listener: Listener) => unknown;
    Object.assign(socket, {
      on: (event: string, listener: Listener) => {
        if (event !== 'message') {
          return on(event, listener);
        }
        on('close', () => this.#queues.delete(listener));
        return on(event, (frame) =>
          isAssignments(frame) ? this.#add(listener, () => listener(frame)) : listener(frame),
        );
      },
    });
  }

  /** Returns timers that wait for a turn when they are due. */
  timers(base: Timers): Timers {
    return {
      after: (delayMs, run) => {
        const cancel = base.after(delayMs, () => this.#add(cancel, run));
        return () => {
          cancel();
          this.#queues.delete(cancel);
        };
      },
    };
  }

  #add(owner: object, work: () => void): void {
    const queue = this.#queues.get(owner) ?? [];
    queue.push(work);
    this.#queues.set(owner, queue);
    this.#schedule();
  }

  #schedule(): void {
    if (!this.#isScheduled && this.#queues.size > 0) {
      this.#isScheduled = true;
      setImmediate(() => this.#runNext());
    }
  }

  #runNext(): void {
    const [next] = this.#queues;
    this.#isScheduled = false;
    if (next !== undefined) {
      const [owner, queue] = next;
      this.#queues.delete(owner);
      queue.forEach((work) => work());
    }
    this.#schedule();
  }
}
