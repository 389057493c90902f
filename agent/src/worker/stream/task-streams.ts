import { SwarmError } from '@skep/kernel';
import type { TaskStreamOpen } from '@skep/wire';

import type { OpenStream } from './open-stream.ts';
import { servePath } from './path-stream.ts';
import { servePort, type TaskStreamPorts } from './port-stream.ts';

/** These limits leave streams for logs and shells, and archive threads for other transfers. */
const LIMITS = { 'forwarded connections': 500, 'file copies': 8 } as const;

/** Serves the forwarded connections and file copies of this node's tasks, within their limits. */
export class TaskStreams {
  readonly #ports: TaskStreamPorts;
  readonly #counts = { 'forwarded connections': 0, 'file copies': 0 };

  constructor(ports: TaskStreamPorts) {
    this.#ports = ports;
  }

  async serve(stream: OpenStream, containerId: string, open: TaskStreamOpen): Promise<void> {
    const group = open.kind === 'connectPort' ? 'forwarded connections' : 'file copies';
    if (this.#counts[group] >= LIMITS[group]) {
      throw new SwarmError(
        'resource_exhausted',
        `this node has reached the limit of ${String(LIMITS[group])} ${group}; try again later`,
      );
    }
    this.#counts[group] += 1;
    try {
      await (open.kind === 'connectPort'
        ? servePort(this.#ports, stream, { containerId, open })
        : servePath(this.#ports.containers, stream, { containerId, open }));
    } finally {
      this.#counts[group] -= 1;
    }
  }
}
