import { createServer, type Server, type TlsOptions, type TLSSocket } from 'node:tls';

/**
 * Creates a TLS server whose clients can end their input and still read the output, as `docker exec -i` does. A
 * connection that ends, fails or times out during the handshake is closed.
 */
export function createHalfOpenTlsServer(
  options: Omit<TlsOptions, 'allowHalfOpen'>,
  onConnection: (socket: TLSSocket) => void,
): Server {
  const server = createServer(options, (socket) => {
    // As a server option, this would also keep the connection of a client that left before the handshake.
    socket.allowHalfOpen = true;
    onConnection(socket);
  });
  // Node reports a handshake timeout, but leaves the connection open.
  return server.on('tlsClientError', (_error, socket) => socket.destroy());
}
