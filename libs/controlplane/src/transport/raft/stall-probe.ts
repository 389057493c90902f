import { connect } from 'node:net';

import { parseListenAddress } from '@skep/kernel';

export interface StallProbe {
  /** Whether the peer's kernel has accepted the connection, but its Raft thread has not reacted yet. */
  isStalled(): boolean;
  close(): void;
}

/**
 * Opens a connection to a manager port and half-closes it. A running manager closes it at once, the host of a crashed one
 * refuses it, and a lost host never accepts it. It stays open only if the process exists but does not run.
 */
export function probeForStall(addr: string): StallProbe | undefined {
  const target = parseListenAddress(addr);
  if (!target.ok) {
    return undefined;
  }
  const socket = connect(target.value.port, target.value.host);
  socket
    .on('error', () => undefined)
    .resume()
    .end()
    .unref();
  return {
    isStalled: () => !socket.connecting && !socket.destroyed,
    close: () => void socket.destroy(),
  };
}
