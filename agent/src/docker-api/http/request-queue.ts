import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Docker clients wait for each response, so their queue stays far below this limit. */
const QUEUED_MAX = 16;

/**
 * Runs the pipelined requests of each connection one after another. Node would start all of them at once, and would
 * never emit `close` on the waiting responses if the client disconnects.
 */
export class RequestQueue {
  readonly #queues = new WeakMap<Socket, (() => void)[]>();

  /** Calls `start` after the previous response has closed. Destroys a connection that has too many requests. */
  add(socket: Socket, response: ServerResponse, start: () => void): void {
    const queue = this.#queues.get(socket) ?? [];
    this.#queues.set(socket, queue);
    response.once('close', () => {
      queue.shift();
      if (!socket.destroyed) {
        queue[0]?.();
      }
    });
    queue.push(start);
    if (queue.length === 1) {
      start();
    } else if (queue.length > QUEUED_MAX) {
      socket.destroy();
    }
  }
}
