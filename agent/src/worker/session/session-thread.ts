/* The entry point of the session thread. It relays frames, and never uses the disk, not even for logs. */
import { setPriority } from 'node:os';
import { parentPort } from 'node:worker_threads';

import { allowSlowAddresses } from '@skep/io/address-selection';
import { trackCopiedBytes } from '@skep/io/buffer-gc';
import type { Timers } from '@skep/kernel';

import { managerTlsOptions, openManagerSocket } from '../../cluster/manager-socket.ts';
import { Heartbeats } from './heartbeats.ts';
import type { DialRequest, SocketCommand, SocketEvent } from './thread-protocol.ts';

/** Above the main thread. On Linux the value applies only to this thread, which starts no process. */
const NICE = -10;

const timers: Timers = {
  after: (delayMs, run) => {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  },
};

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

/** Returns a function to call once per interval. It returns the time since the counter has changed. */
function stallClock(progress: Int32Array, intervalMs: number): () => number {
  let [last, stallMs] = [Atomics.load(progress, 0), 0];
  return () => {
    const current = Atomics.load(progress, 0);
    stallMs = current === last ? stallMs + intervalMs : 0;
    last = current;
    return stallMs;
  };
}

function relay({ addr, tls, endpoint, port, unsentBytes, progress }: DialRequest): void {
  const socket = openManagerSocket(addr, endpoint, managerTlsOptions(tls));
  const post = (event: SocketEvent, transfer: ArrayBuffer[] = []): void => port.postMessage(event, transfer);
  let heartbeats: Heartbeats | undefined;
  let ack: Uint8Array | undefined;

  socket.on('open', () => post({ op: 'open' }));
  socket.on('error', (error) => post({ op: 'error', error }));
  socket.on('unexpected-response', (_request, { statusCode }) => {
    post({ op: 'rejected', statusCode });
    port.close();
  });
  socket.on('message', (frame: Buffer) => {
    // The usual acknowledgement does not wake the main thread.
    if (heartbeats?.received() === false && ack !== undefined && frame.equals(ack)) {
      return;
    }
    trackCopiedBytes(frame.length);
    // Copy the frame: its buffer may be shared with other frames.
    const data = new Uint8Array(frame);
    post({ op: 'message', data }, [data.buffer]);
  });
  socket.on('close', () => port.close());

  port.on('message', (command: SocketCommand) => {
    if (command.op === 'send') {
      const { length } = command.data;
      trackCopiedBytes(length);
      socket.send(command.data, () => Atomics.sub(unsentBytes, 0, length));
    } else if (command.op === 'keepAlive') {
      const { heartbeat, intervalMs, stallMsMax } = command;
      const stalledMs = stallClock(progress, intervalMs);
      ack = command.ack;
      heartbeats?.stop();
      heartbeats = new Heartbeats({
        timers,
        intervalMs,
        send: () => {
          const isDue = stalledMs() <= stallMsMax;
          if (isDue) {
            socket.send(heartbeat);
          }
          return isDue;
        },
        report: (fault) => post({ op: 'fault', fault }),
      });
    } else {
      socket.close(command.code);
    }
  });
  port.on('close', () => {
    heartbeats?.stop();
    socket.terminate();
  });
}
