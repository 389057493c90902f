/* The entry point of the session thread. It relays frames, and never uses the disk, not even for logs. */
import { setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';

import { allowSlowAddresses } from '@skep/io/address-selection';
import { trackRelayedBytes } from '@skep/io/buffer-gc';

import { managerTlsOptions, openManagerSocket } from '../../cluster/manager-socket.ts';
import type { DialRequest, SocketCommand, SocketEvent } from './thread-protocol.ts';

/** The main thread counts as blocked after this many heartbeat intervals without a frame. */
const BLOCKED_AFTER_INTERVALS = 1.1;

/** Above the main thread. On Linux the value applies only to this thread, which starts no process. */
const NICE = -10;

try {
  setPriority(NICE);
} catch {
  // CAP_SYS_NICE is missing, which the main thread has logged.
}

allowSlowAddresses();

parentPort?.on('message', (request: DialRequest) => {
  try {
    relay(request);
  } catch (error) {
    request.port.postMessage({ op: 'error', error } satisfies SocketEvent);
    request.port.close();
  }
});

function relay({ addr, tls, endpoint, port, unsentBytes }: DialRequest): void {
  const socket = openManagerSocket(addr, endpoint, managerTlsOptions(tls));
  const post = (event: SocketEvent, transfer: ArrayBuffer[] = []): void => port.postMessage(event, transfer);
  let heartbeats: NodeJS.Timeout | undefined;
  let stallMs = 0;

  socket.on('open', () => post({ op: 'open' }));
  socket.on('error', (error) => post({ op: 'error', error }));
  socket.on('unexpected-response', (_request, { statusCode }) => {
    post({ op: 'rejected', statusCode });
    port.close();
  });
  socket.on('message', (frame: Buffer) => {
    trackRelayedBytes(frame.length);
    // Copy the frame: its buffer may be shared with other frames.
    const data = new Uint8Array(frame);
    post({ op: 'message', data }, [data.buffer]);
  });
  socket.on('close', () => port.close());

  port.on('message', (command: SocketCommand) => {
    if (command.op === 'send') {
      const { length } = command.data;
      stallMs = 0;
      heartbeats?.refresh();
      trackRelayedBytes(length);
      socket.send(command.data, () => Atomics.sub(unsentBytes, 0, length));
    } else if (command.op === 'keepAlive') {
      const periodMs = Math.round(command.intervalMs * BLOCKED_AFTER_INTERVALS);
      clearInterval(heartbeats);
      heartbeats = setInterval(() => {
        stallMs += periodMs;
        if (stallMs <= command.stallMsMax) {
          socket.send(command.data);
        }
      }, periodMs);
    } else {
      socket.close(command.code);
    }
  });
  port.on('close', () => {
    clearInterval(heartbeats);
    socket.terminate();
  });
}
