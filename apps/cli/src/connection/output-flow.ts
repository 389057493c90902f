import type { WebSocket } from 'ws';

/** Above the manager's own windows, so it applies only while the manager is not throttled by acknowledgements. */
const PENDING_BYTES_MAX = 4 * 1024 * 1024;
const HEARTBEAT_MS = 5000;

/**
 * Applies the backpressure of stdout and stderr to a socket. Call the returned function after printing a frame: it
 * acknowledges the frame once it has been written, and pauses the socket while too much output is pending.
 */
export function controlOutputFlow(socket: WebSocket): (frameBytes: number) => void {
  let pendingBytes = 0;
  // A paused socket sees no pings. An unsolicited pong keeps it alive (RFC 6455, section 5.5.3).
  const heartbeat = setInterval(() => {
    if (socket.isPaused) {
      socket.pong();
    }
  }, HEARTBEAT_MS).unref();
  socket.on('close', () => clearInterval(heartbeat));
  return (bytes) => {
    pendingBytes += bytes;
    if (pendingBytes > PENDING_BYTES_MAX) {
      socket.pause();
    }
    afterFlush([process.stdout, process.stderr], () => {
      pendingBytes -= bytes;
      socket.send(JSON.stringify({ t: 'ack', bytes }));
      if (socket.isPaused && pendingBytes <= PENDING_BYTES_MAX) {
        socket.resume();
      }
    });
  };
}

function afterFlush([output, ...rest]: readonly NodeJS.WriteStream[], done: () => void): void {
  if (output === undefined) {
    done();
  } else if (output.writableLength === 0) {
    afterFlush(rest, done);
  } else {
    output.write('', () => afterFlush(rest, done));
  }
}
