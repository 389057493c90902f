import type { Logger } from 'pino';
import { WebSocket } from 'ws';

import { errorMessage } from '@skep/kernel';

import { startKeepalive } from '../keepalive.ts';
import { clientOptions, clientOptionsAllowingExpired, type TlsMaterial } from '../tls-options.ts';
import { CLOSE_CLONED, CLOSE_REMOVED } from './admission.ts';
import { RAFT_WIRE_VERSION, type LinkClass } from './raft-wire.ts';
import { reconnectDelayMs } from './reconnect-delay.ts';

export interface PeerLinkOptions {
  readonly clusterId: string;
  readonly from: () => { readonly raftId: number; readonly addr: string };
  readonly epochMs: () => number | undefined;
  readonly to: { readonly raftId: number; readonly nodeId: string; readonly addr: string };
  readonly linkClass: LinkClass;
  readonly tls: () => TlsMaterial;
  readonly acceptsExpired: () => boolean;
  readonly logger: Logger;
  /** Called when the peer reports that this member was removed. */
  readonly onRemoved: () => void;
}

const CONNECT_TIMEOUT_MS = 3_000;
/** The keepalive timeout. It is short, so that elections do not wait for a dead connection. */
const DEAD_MS = 4_000;
/** The retry delay after a peer has rejected this host as a clone. */
const CLONED_RETRY_MS = 10_000;
/** The send buffer limit. Raft retransmits dropped messages. */
const QUEUED_BYTES_MAX: Readonly<Record<LinkClass, number>> = {
  control: 1024 * 1024,
  bulk: 64 * 1024 * 1024,
};

/**
 * An outgoing connection to one peer for one message class. It reconnects automatically, and drops messages while it is
 * down.
 */
export class PeerLink {
  readonly #options: PeerLinkOptions;
  #socket: WebSocket | undefined;
  /** The number of consecutive failed attempts. */
  #failures = 0;
  #retry: NodeJS.Timeout | undefined;
  #isClosed = false;
  #lastError: string | undefined;
  #localAddress: string | undefined;

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    this.#connect();
  }

  get raftId(): number {
    return this.#options.to.raftId;
  }

  get isOpen(): boolean {
    return this.#socket?.readyState === WebSocket.OPEN;
  }

  /** Whether the connection was lost or could not be made. False during the first attempt. */
  get hasFailed(): boolean {
    return this.#failures > 0;
  }

  /** The local IP address of the connection. Undefined while it is down. */
  get localAddress(): string | undefined {
    return this.isOpen ? this.#localAddress : undefined;
  }

  /** Sends a frame. Drops it and returns false if the link is down or its buffer is full. */
  send(frame: Uint8Array): boolean {
    const socket = this.#socket;
    if (socket?.readyState !== WebSocket.OPEN) {
      return false;
    }
    if (socket.bufferedAmount > QUEUED_BYTES_MAX[this.#options.linkClass]) {
      return false;
    }
    socket.send(frame);
    return true;
  }

  /** Sends a frame and waits until it is written to the socket. Rejects if the link fails. */
  async sendAndFlush(frame: Uint8Array): Promise<void> {
    const socket = this.#socket;
    await new Promise<void>((resolve, reject) => {
      if (socket?.readyState !== WebSocket.OPEN) {
        reject(new Error('not connected'));
        return;
      }
      const onClose = (): void => {
        reject(new Error('the connection was lost'));
      };
      socket.once('close', onClose);
      socket.send(frame, (error) => {
        socket.off('close', onClose);
        if (error instanceof Error) {
          reject(error);
        } else {
          resolve();
        }
      });
    });
  }

  #connect(): void {
    const { to, linkClass, clusterId, tls, acceptsExpired } = this.#options;
    const tlsOptions = acceptsExpired() ? clientOptionsAllowingExpired : clientOptions;
    const from = this.#options.from();
    const epochMs = this.#options.epochMs();
    const query = new URLSearchParams({
      v: String(RAFT_WIRE_VERSION),
      from: String(from.raftId),
      to: String(to.raftId),
      class: linkClass,
      addr: from.addr,
      ...(epochMs === undefined ? {} : { begun: String(epochMs) }),
    });
    const socket = new WebSocket(`wss://${to.addr}/raft?${query.toString()}`, {
      ...tlsOptions(tls(), { clusterId, nodeId: to.nodeId }),
      handshakeTimeout: CONNECT_TIMEOUT_MS,
      perMessageDeflate: false,
      // Use a zero mask. Masking protects intermediaries (RFC 6455, section 10.3), and mutual TLS excludes them.
      generateMask: () => undefined,
    });
    this.#socket = socket;
    socket.on('upgrade', (response) => {
      this.#localAddress = response.socket.localAddress;
    });
    socket.on('open', () => {
      this.#failures = 0;
      this.#lastError = undefined;
      startKeepalive(socket, { pingMs: 1_000, deadMs: DEAD_MS });
    });
    socket.on('error', (error) => {
      this.#recordError(errorMessage(error));
    });
    socket.on('close', (code, reason) => {
      if (code === CLOSE_CLONED) {
        this.#recordError(`rejected as a clone: ${reason.toString()}`);
      }
      this.#onClose(socket, code);
    });
  }

  #recordError(message: string): void {
    if (message !== this.#lastError) {
      const { to, linkClass, logger } = this.#options;
      logger.warn(
        { peer: to.nodeId, addr: to.addr, linkClass, reason: message },
        'lost the connection to a manager',
      );
    }
    this.#lastError = message;
  }

  #onClose(socket: WebSocket, code: number): void {
    if (this.#socket === socket) {
      this.#socket = undefined;
    }
    if (code === CLOSE_REMOVED) {
      this.#options.onRemoved();
    }
    if (this.#isClosed) {
      return;
    }
    this.#retry = setTimeout(
      () => {
        this.#connect();
      },
      code === CLOSE_CLONED ? CLONED_RETRY_MS : reconnectDelayMs(this.#failures, Math.random()),
    );
    this.#failures += 1;
  }

  /** Closes the connection, so that the next one uses the current certificates. */
  reconnect(): void {
    this.#socket?.close();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#retry);
    this.#socket?.terminate();
  }
}
