import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { connect, type TLSSocket } from 'node:tls';

import { sendRequest } from '@skep/io/http';
import { SwarmError, errorMessage, formatDurationMs } from '@skep/kernel';
import type { ImagePeer } from '@skep/oci';

import type { TransferredVolume } from '../../engine/volume/local/volume-layout.ts';
import { HEADERS, PATH_PREFIX, STATUS_OTHER_BASE, decodeError } from './transfer-protocol.ts';

const CONNECT_TIMEOUT_MS = 10_000;
const IDLE_TIMEOUT_MS = 60_000;

interface SourceRequest {
  readonly method: 'GET' | 'PUT' | 'POST';
  readonly resource: 'changes' | 'catalog' | 'poll';
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: Buffer;
}

/** HTTP client for the source node of a move, or the primary of a volume set. Each request has its own connection, which `signal` closes. */
export class TransferClient {
  readonly #node: ImagePeer;
  readonly #path: string;
  readonly #signal: AbortSignal;

  constructor(node: ImagePeer, { transferId, volume }: TransferredVolume, signal: AbortSignal) {
    this.#node = node;
    this.#path = `${PATH_PREFIX}${transferId}/${encodeURIComponent(volume)}`;
    this.#signal = signal;
  }

  /** Returns a response with status 2xx or 409. @throws SwarmError the source's error, or `unavailable`. */
  async request(options: SourceRequest): Promise<IncomingMessage> {
    const response = await this.#send(options).catch((error: unknown) => {
      throw this.connectionError(error);
    });
    const { statusCode = 0, headers } = response;
    if (statusCode < 300 || statusCode === STATUS_OTHER_BASE) {
      return response;
    }
    response.destroy();
    throw decodeError(headers[HEADERS.error]) ?? this.connectionError(`HTTP status ${String(statusCode)}`);
  }

  connectionError(cause: unknown): SwarmError {
    const message = `connection to the source node at ${this.#node.addr} failed: ${errorMessage(cause)}`;
    return new SwarmError('unavailable', message, { cause });
  }

  async #send({ method, resource, headers = {}, body }: SourceRequest): Promise<IncomingMessage> {
    const socket = await this.#connect();
    const path = `${this.#path}/${resource}`;
    return sendRequest({ socket, path }, { method, headers, body, signal: this.#signal });
  }

  /** Checks the identity of the source before anything is sent. */
  async #connect(): Promise<TLSSocket> {
    const { hostname, port } = new URL(`http://${this.#node.addr}`);
    const host = hostname.replace(/^\[|\]$/g, '');
    // The certificate of a worker is not valid for a TLS server, so `refuse` verifies it instead.
    const socket = connect({ ...this.#node.tls, host, port: Number(port || 80), rejectUnauthorized: false });
    socket.setTimeout(CONNECT_TIMEOUT_MS);
    socket.on('timeout', () => {
      socket.destroy(new Error(`timed out after ${formatDurationMs(socket.timeout ?? 0)}`));
    });
    try {
      await once(socket, 'secureConnect', { signal: this.#signal }).catch((cause: unknown) => {
        throw new SwarmError(
          'unavailable',
          `${errorMessage(cause)}; check that no firewall or NAT blocks this port`,
          { cause },
        );
      });
      const verifyError = this.#node.verify(socket);
      if (verifyError !== undefined) {
        throw verifyError;
      }
    } catch (error) {
      socket.destroy();
      throw error;
    }
    return socket.setTimeout(IDLE_TIMEOUT_MS);
  }
}
