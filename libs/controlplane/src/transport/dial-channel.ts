import type { TLSSocket } from 'node:tls';

import { WebSocket } from 'ws';

import { processTimers } from '@skep/io/timers';
import { SwarmError, errorMessage } from '@skep/kernel';
import { CHANNEL_FRAME_BYTES_MAX, RpcClient, type RpcClientPorts, type RpcEndpoint } from '@skep/wire';

import {
  CLOSE_NORMAL,
  CLOSE_OVERLOADED,
  HIGH_WATER_BYTES,
  QUEUE_BYTES_MAX,
  type Channel,
  type ChannelPeer,
} from './channel.ts';
import { CloseSignal } from './close-signal.ts';
import { FrameInbox } from './frame-inbox.ts';
import { startKeepalive } from './keepalive.ts';
import type { AcceptedSocket } from './manager-server.ts';
import { identityOf } from './peer-identity.ts';
import { clientOptions, type ExpectedManager, type TlsMaterial } from './tls-options.ts';

interface DialIdentity extends ExpectedManager {
  readonly tls: TlsMaterial;
}

export interface DialOptions extends DialIdentity {
  /** `host:port` of a manager port. */
  readonly addr: string;
  readonly endpoint: RpcEndpoint;
  readonly query?: Readonly<Record<string, string>>;
}

let lastId = 0;

/** A channel on a socket that this thread owns. */
export class SocketChannel implements Channel {
  readonly id: number;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly peer: ChannelPeer | undefined;
  readonly remoteAddress: string;
  readonly #socket: WebSocket;
  readonly #inbox: FrameInbox;
  readonly #closed = new CloseSignal();
  #waitingBytes = 0;
  #wantsDrain = false;
  #onDrain: (() => void)[] = [];

  constructor({ socket, path, query, peer, remoteAddress }: AcceptedSocket) {
    lastId += 1;
    this.id = lastId;
    this.path = path;
    this.query = query;
    this.peer = peer;
    this.remoteAddress = remoteAddress;
    this.#socket = socket;
    this.#inbox = new FrameInbox((bytes) => {
      this.#waitingBytes -= bytes;
      if (socket.isPaused && this.#waitingBytes <= HIGH_WATER_BYTES / 2) {
        socket.resume();
      }
    });
    socket.on('message', (data: Buffer) => {
      this.#waitingBytes += data.length;
      if (this.#waitingBytes > HIGH_WATER_BYTES) {
        socket.pause();
      }
      this.#inbox.add(data);
    });
    socket.on('close', (code, reason) => {
      this.#closed.fire(code, reason.toString());
    });
    startKeepalive(socket, { isHeldBack: () => socket.isPaused });
  }

  get isOpen(): boolean {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  send(frame: Uint8Array): boolean {
    if (!this.isOpen) {
      return false;
    }
    this.#socket.send(frame, () => {
      this.#afterSend();
    });
    if (this.#socket.bufferedAmount > QUEUE_BYTES_MAX) {
      this.close(CLOSE_OVERLOADED, 'send queue is full');
      return false;
    }
    this.#wantsDrain ||= this.#socket.bufferedAmount > HIGH_WATER_BYTES;
    return !this.#wantsDrain;
  }

  #afterSend(): void {
    if (this.#wantsDrain && this.isOpen && this.#socket.bufferedAmount <= HIGH_WATER_BYTES / 2) {
      this.#wantsDrain = false;
      for (const callback of this.#onDrain) {
        callback();
      }
    }
  }

  onDrain(callback: () => void): void {
    this.#onDrain.push(callback);
  }

  onFrame(callback: (frame: Uint8Array) => void): void {
    this.#inbox.setHandler(callback);
  }

  pause(): void {
    this.#inbox.pause();
  }

  resume(): void {
    this.#inbox.resume();
  }

  close(code = CLOSE_NORMAL, reason = ''): void {
    this.#socket.resume();
    this.#socket.close(code, reason);
  }

  onClose(callback: (code: number, reason: string) => void): void {
    this.#closed.add(callback);
  }
}

function openSocket({ addr, endpoint, query, tls, ...expected }: DialOptions): WebSocket {
  const search = new URLSearchParams(query).toString();
  return new WebSocket(`wss://${addr}${endpoint.path}${search === '' ? '' : `?${search}`}`, {
    ...clientOptions(tls, expected),
    handshakeTimeout: endpoint.connectTimeoutMs,
    maxPayload: CHANNEL_FRAME_BYTES_MAX,
    perMessageDeflate: false,
    // Use a zero mask. Masking protects intermediaries (RFC 6455, section 10.3), and TLS excludes them.
    generateMask: () => undefined,
  });
}

/** Returns an RPC client for calls from this manager to the managers at `addrs`. */
export function peerClient(
  addrs: readonly string[],
  identity: DialIdentity,
  hooks: Pick<RpcClientPorts, 'onRetry'> = {},
): RpcClient {
  return new RpcClient({
    ...hooks,
    timers: processTimers,
    managers: () => addrs,
    dialer: () => (addr, endpoint) => {
      const socket = openSocket({ ...identity, addr, endpoint });
      return socket.on('open', () => startKeepalive(socket));
    },
  });
}

/**
 * Opens a stream to another manager.
 * @throws SwarmError `unavailable` if it is unreachable, `unauthenticated` if it is not the expected manager.
 */
export async function dialChannel(options: DialOptions): Promise<Channel> {
  const { addr, endpoint, query = {} } = options;
  const { path } = endpoint;
  const socket = openSocket(options);
  return new Promise<Channel>((resolve, reject) => {
    socket.on('upgrade', (response) => {
      const tlsSocket = response.socket as TLSSocket;
      const peer = identityOf(tlsSocket.getPeerCertificate());
      const remoteAddress = tlsSocket.remoteAddress ?? '';
      socket.on('open', () => resolve(new SocketChannel({ socket, path, query, peer, remoteAddress })));
    });
    socket.on('error', (error) => {
      const message = `cannot open ${path} on manager ${addr}: ${errorMessage(error)}`;
      const code = error instanceof SwarmError ? error.code : 'unavailable';
      reject(new SwarmError(code, message, { cause: error }));
    });
  });
}
