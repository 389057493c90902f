import type { WebSocket } from 'ws';

import type { AcceptedSocket } from '../manager-server.ts';

/** How long an earlier connection has to prove that it is alive. */
const PROBE_MS = 1_000;

/**
 * Returns the earlier connections of a member that cannot belong to the same process as a new one. A manager has one
 * connection of each class to a peer, and closes all of them when its address changes.
 */
export function conflictingSockets(
  next: AcceptedSocket,
  earlier: Iterable<AcceptedSocket>,
): AcceptedSocket[] {
  return [...earlier].filter(
    ({ remoteAddress, query }) =>
      remoteAddress !== next.remoteAddress &&
      (query['class'] === next.query['class'] || query['addr'] !== next.query['addr']),
  );
}

/** Resolves to the first connection that responds to a ping, or to undefined if none does. */
export function firstAlive(sockets: readonly AcceptedSocket[]): Promise<AcceptedSocket | undefined> {
  const probes = sockets.map((accepted) => ping(accepted.socket).then(() => accepted));
  return Promise.any(probes).catch(() => undefined);
}

let pingCount = 0;

function ping(socket: WebSocket): Promise<void> {
  pingCount += 1;
  // A late pong for an earlier ping proves nothing.
  const nonce = String(pingCount);
  return new Promise((resolve, reject) => {
    const settle = (isAlive: boolean): void => {
      clearTimeout(timer);
      socket.off('pong', onPong).off('close', fail);
      if (isAlive) {
        resolve();
      } else {
        reject(new Error('no response to the ping'));
      }
    };
    const fail = (): void => settle(false);
    const onPong = (data: Buffer): void => {
      if (data.toString() === nonce) {
        settle(true);
      }
    };
    const timer = setTimeout(fail, PROBE_MS);
    socket.on('pong', onPong).on('close', fail).ping(nonce);
  });
}
