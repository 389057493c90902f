import type { WebSocket } from 'ws';

const MARKER = Buffer.from('end');

/**
 * Closes a socket once the client has read every frame, which the pong for a final ping proves. The closing handshake
 * has a timeout, so starting it earlier would discard the output that a slow client has not read yet.
 */
export function closeWhenRead(socket: WebSocket): void {
  if (socket.readyState !== socket.OPEN) {
    return;
  }
  socket.on('pong', (payload) => {
    if (payload.equals(MARKER)) {
      socket.close(1000);
    }
  });
  socket.resume();
  socket.ping(MARKER);
}
