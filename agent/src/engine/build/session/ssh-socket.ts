import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';

const CONNECTIONS_MAX = 256;

/** Forwards each connection to the socket `path` to the client's SSH agent. Returns the function that stops it. */
export async function forwardSshAgent(path: string, connect: () => Duplex): Promise<() => Promise<void>> {
  const connections = new Set<Socket>();
  const server = createServer((socket) => {
    connections.add(socket);
    const agent = connect();
    // Either side may close the connection, which does not fail the build.
    const close = (): void => {
      connections.delete(socket);
      socket.destroy();
      agent.destroy();
    };
    socket.on('error', close).on('close', close);
    agent.on('error', close).on('close', close);
    socket.pipe(agent).pipe(socket);
  });
  server.maxConnections = CONNECTIONS_MAX;
  await once(server.listen(path), 'listening');
  return async () => {
    connections.forEach((socket) => socket.destroy());
    await once(server.close(), 'close');
  };
}
