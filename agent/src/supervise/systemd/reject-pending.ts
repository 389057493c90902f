import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';

import { startListening } from '../host/held-socket.ts';

/** Long enough to drain the backlog. A later connection activates swarmd again. */
const DRAIN_MS = 300;

/**
 * Responds with 503 to the connections queued on activated sockets. Otherwise they would hang, and systemd would keep
 * restarting swarmd for them.
 */
export async function rejectPendingConnections(
  addresses: readonly ({ readonly fd: number } | { readonly path: string })[],
  reason: string,
  drainMs: number = DRAIN_MS,
): Promise<void> {
  const servers = addresses.map(() =>
    createServer((request, response) => {
      request.resume();
      response.writeHead(503, { 'content-type': 'application/json', connection: 'close' });
      // Docker clients read `message`, and others read `detail`.
      response.end(
        JSON.stringify({ message: reason, title: 'swarmd cannot start', status: 503, detail: reason }),
      );
    }),
  );
  await Promise.all(servers.map((server, index) => startListening(server, addresses[index] ?? { path: '' })));
  await delay(drainMs);
  servers.forEach((server) => {
    server.close();
  });
}
