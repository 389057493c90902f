import { z } from 'zod';

import { SwarmError, assert, errorMessage, formatDurationMs, type Timers } from '@skep/kernel';

import { ErrorRecordSchema, fromWireError } from '../error-record.ts';
import { decodeFrame, encodeFrame, parseMessage } from '../frame.ts';
import type { RpcEndpoint } from './endpoints.ts';
import { isFinal, isTransient, tryManagers, type RetryPorts } from './retry.ts';
import { RPC_TABLE, type RpcCall, type RpcCallName, type RpcRequest, type RpcResponse } from './table.ts';

/** The response to one heartbeat is overdue, or the peer has missed so many that the connection counts as dead. */
export type HeartbeatFault = 'late' | 'silent';

/** The part of a `ws` client socket that calls and the session use. */
export interface RpcSocket {
  readonly bufferedAmount: number;
  send(frame: Uint8Array): void;
  close(code?: number): void;
  terminate(): void;
  /** Makes a socket that has its own thread send the heartbeats. It passes on an acknowledgement only after a fault. */
  keepAlive?(heartbeatMs: number, onFault?: (fault: HeartbeatFault) => void): void;
  on(event: 'open' | 'close', listener: () => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'message', listener: (data: Uint8Array) => void): unknown;
  on(
    event: 'unexpected-response',
    listener: (request: unknown, response: { readonly statusCode?: number | undefined }) => void,
  ): unknown;
}

/** Starts to connect. The socket's events report the outcome. */
export type RpcDial = (addr: string, endpoint: RpcEndpoint) => RpcSocket;

export interface RpcClientPorts extends RetryPorts {
  /** The `host:port` of each manager to try. */
  managers(): readonly string[];
  /** Runs before each search for the leader, so that it can load a renewed certificate. */
  dialer(): RpcDial | Promise<RpcDial>;
}

const Refusal = z.object({ t: z.literal('refused').optional(), error: ErrorRecordSchema });

/** Client for the calls of {@link RPC_TABLE}. */
export class RpcClient {
  readonly #ports: RpcClientPorts;

  constructor(ports: RpcClientPorts) {
    this.#ports = ports;
  }

  /**
   * Makes one call on a new connection.
   * @throws SwarmError the handler's error, `unavailable` without a response, `unimplemented` for a manager that is too old.
   */
  async call<N extends RpcCallName>(
    name: N,
    request: RpcRequest<N>,
    signal?: AbortSignal,
  ): Promise<RpcResponse<N>> {
    const connection = new RpcConnection(this.#ports, signal);
    try {
      return await connection.call(name, request);
    } finally {
      connection.close();
    }
  }

  /** Returns a connection for a series of calls to one endpoint. The caller must close it. */
  connect(): RpcConnection {
    return new RpcConnection(this.#ports);
  }
}

/** Makes calls, one at a time. The first call finds the leader, and later calls reuse its socket. */
export class RpcConnection {
  readonly #ports: RpcClientPorts;
  readonly #signal: AbortSignal | undefined;
  #socket: CallSocket | undefined;

  constructor(ports: RpcClientPorts, signal?: AbortSignal) {
    this.#ports = ports;
    this.#signal = signal;
  }

  /** @throws SwarmError as {@link RpcClient.call}. */
  async call<N extends RpcCallName>(name: N, request: RpcRequest<N>): Promise<RpcResponse<N>> {
    const call: RpcCall = RPC_TABLE[name];
    const { endpoint } = call;
    const tag = call.request.shape[endpoint.tag] as z.ZodLiteral;
    const frame = encodeFrame({ ...request, [endpoint.tag]: tag.value });
    return (await this.#send(call, frame)) as RpcResponse<N>;
  }

  close(): void {
    this.#socket?.close();
  }

  async #send(call: RpcCall, frame: Uint8Array): Promise<unknown> {
    const { endpoint } = call;
    if (this.#socket !== undefined) {
      assert(this.#socket.endpoint === endpoint, 'all calls of a connection use the same endpoint');
      try {
        return await this.#socket.exchange(call, frame);
      } catch (error) {
        if (endpoint.reconnects !== true) {
          throw error;
        }
        this.close();
        if (!isTransient(error)) {
          throw error;
        }
      }
    }
    const dial = await this.#ports.dialer();
    return tryManagers(this.#ports.managers(), call.retry, this.#ports, async (addr) => {
      this.#signal?.throwIfAborted();
      const socket = new CallSocket(dial(addr, endpoint), { addr, endpoint }, this.#ports.timers);
      try {
        const response = await socket.exchange(call, frame, this.#signal);
        this.#socket = socket;
        return response;
      } catch (error) {
        socket.close();
        throw error;
      }
    });
  }
}

/** Why a socket cannot deliver a response. A timeout has no `reason`. */
interface SocketFailure {
  readonly reason?: string;
  readonly cause?: unknown;
}

const CLOSED: SocketFailure = { reason: 'the connection was closed' };

/** A socket to one manager, with at most one request in flight. */
class CallSocket {
  readonly endpoint: RpcEndpoint;
  readonly #addr: string;
  readonly #socket: RpcSocket;
  readonly #timers: Timers;
  #isOpen = false;
  #failure: SocketFailure | undefined;
  #settle: (outcome: Uint8Array | SocketFailure) => void = () => undefined;

  constructor(socket: RpcSocket, to: { addr: string; endpoint: RpcEndpoint }, timers: Timers) {
    this.endpoint = to.endpoint;
    this.#addr = to.addr;
    this.#socket = socket;
    this.#timers = timers;
    socket.on('message', (frame) => this.#settle(frame));
    socket.on('close', () => this.#fail(CLOSED));
    socket.on('error', (cause) => this.#fail({ reason: errorMessage(cause), cause }));
    socket.on('unexpected-response', (_request, { statusCode }) => {
      this.#fail({ reason: `status ${String(statusCode)}` });
    });
  }

  async exchange(call: RpcCall, frame: Uint8Array, signal?: AbortSignal): Promise<unknown> {
    const cancelTimeout = this.#timers.after(call.timeoutMs, () => this.#fail({}));
    const abort = (): void => this.#fail({ reason: 'cancelled' });
    signal?.addEventListener('abort', abort);
    const outcome = this.#failure ?? (await this.#roundTrip(frame));
    signal?.removeEventListener('abort', abort);
    cancelTimeout();

    if (!(outcome instanceof Uint8Array)) {
      // The dialer reports a rejected server certificate as a SwarmError.
      throw isFinal(call.retry, outcome.cause) ? outcome.cause : this.#unavailable(call, outcome);
    }
    const message = decodeFrame(z.unknown(), outcome);
    const refusal = Refusal.safeParse(message);
    if (!refusal.success) {
      return parseMessage(call.response, message);
    }
    const error = fromWireError(refusal.data.error);
    // A manager rejects the tag of a call that it lacks.
    if (error.message.startsWith(`frame refused: ${this.endpoint.tag}: `)) {
      throw new SwarmError(
        'unimplemented',
        `Skep on manager ${this.#addr} is too old for this request: stop Skep on all managers, install the new version and start them`,
      );
    }
    throw error;
  }

  close(): void {
    if (this.#failure === undefined) {
      this.#failure = CLOSED;
      this.#settle(CLOSED);
      this.#socket.close();
    }
  }

  #roundTrip(frame: Uint8Array): Promise<Uint8Array | SocketFailure> {
    return new Promise((resolve) => {
      this.#settle = resolve;
      if (this.#isOpen) {
        this.#socket.send(frame);
        return;
      }
      this.#socket.on('open', () => {
        this.#isOpen = true;
        this.#socket.send(frame);
      });
    });
  }

  #fail(failure: SocketFailure): void {
    if (this.#failure === undefined) {
      this.#failure = failure;
      this.#settle(failure);
      this.#socket.terminate();
    }
  }

  #unavailable({ describeFailure, timeoutMs }: RpcCall, { reason, cause }: SocketFailure): SwarmError {
    const message =
      describeFailure?.(this.#addr, reason) ??
      `request to manager ${this.#addr} failed: ${reason ?? `timed out after ${formatDurationMs(timeoutMs)}`}`;
    return new SwarmError('unavailable', message, { cause });
  }
}
