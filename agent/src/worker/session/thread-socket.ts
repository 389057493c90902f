import { EventEmitter } from 'node:events';
import { MessageChannel, Worker, type MessagePort } from 'node:worker_threads';

import { pollTimers } from '@skep/io/timers';
import { prepareWorkerModule } from '@skep/io/worker-module';
import { every } from '@skep/kernel';
import {
  encodeFrame,
  type AgentMessage,
  type HeartbeatFault,
  type ManagerMessage,
  type RpcEndpoint,
  type RpcSocket,
} from '@skep/wire';

import type { NodeTls } from '../../cluster/identity-store.ts';
import type { DialRequest, SocketCommand, SocketEvent } from './thread-protocol.ts';

/** The heartbeats end after this long, so that the tasks of a hung swarmd or a dead disk still fail over. */
const STALL_MS_MAX = 30_000;
const PROGRESS_MS = 2_000;
const FRAMES = {
  heartbeat: encodeFrame({ t: 'heartbeat' } satisfies AgentMessage),
  ack: encodeFrame({ t: 'heartbeatAck' } satisfies ManagerMessage),
};

const newCounter = (): Int32Array => new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

const progress = newCounter();
let thread: Worker | undefined;

/** The thread has no error handler: like a bug on the main thread, a failure ends swarmd, and systemd restarts it. */
function startThread(): Worker {
  const worker = new Worker(prepareWorkerModule('./session-thread', import.meta.url), {
    name: 'session',
    resourceLimits: { maxYoungGenerationSizeMb: 2 },
  });
  worker.unref();
  every(pollTimers, PROGRESS_MS, () => Atomics.add(progress, 0, 1));
  return worker;
}

/**
 * A connection to a manager that the session thread owns. The main thread makes synchronous system calls, and on a
 * saturated disk any of them can block for seconds. The session thread therefore responds to pings and sends the heartbeats.
 */
export class ThreadSocket extends EventEmitter implements RpcSocket {
  readonly #port: MessagePort;
  readonly #unsentBytes = newCounter();
  #onFault: ((fault: HeartbeatFault) => void) | undefined;

  constructor(addr: string, tls: NodeTls, endpoint: RpcEndpoint) {
    super();
    const { port1, port2: port } = new MessageChannel();
    this.#port = port1;
    port1.on('message', (event: SocketEvent) => this.#receive(event));
    port1.on('close', () => this.emit('close'));
    thread ??= startThread();
    const request: DialRequest = { addr, tls, endpoint, port, unsentBytes: this.#unsentBytes, progress };
    thread.postMessage(request, [port]);
  }

  get bufferedAmount(): number {
    return Atomics.load(this.#unsentBytes, 0);
  }

  send(frame: Uint8Array): void {
    // Copy the frame: it may be a view of a larger buffer.
    const data = new Uint8Array(frame);
    Atomics.add(this.#unsentBytes, 0, data.length);
    this.#post({ op: 'send', data }, [data.buffer]);
  }

  keepAlive(
    intervalMs: number,
    onFault?: (fault: HeartbeatFault) => void,
    stallMsMax: number = STALL_MS_MAX,
  ): void {
    this.#onFault = onFault;
    this.#post({ op: 'keepAlive', ...FRAMES, intervalMs, stallMsMax });
  }

  close(code?: number): void {
    this.#post({ op: 'close', code });
  }

  terminate(): void {
    this.#port.close();
  }

  #post(command: SocketCommand, transfer: ArrayBuffer[] = []): void {
    this.#port.postMessage(command, transfer);
  }

  #receive(event: SocketEvent): void {
    switch (event.op) {
      case 'open':
        this.emit('open');
        return;
      case 'message':
        this.emit('message', event.data);
        return;
      case 'fault':
        this.#onFault?.(event.fault);
        return;
      case 'rejected':
        if (!this.emit('unexpected-response', undefined, event)) {
          this.emit('error', new Error(`the manager responded with HTTP ${String(event.statusCode)}`));
        }
        return;
      case 'error':
        this.emit('error', event.error);
    }
  }
}
