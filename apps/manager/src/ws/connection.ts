import { Catch, Injectable, type ArgumentsHost, type ExceptionFilter } from '@nestjs/common';
import { ConnectedSocket, MessageBody } from '@nestjs/websockets';
import { type Access, type Scope } from '@skep/contract';
import { Mutex } from '@skep/io/concurrency';
import { SwarmError, tryParseJson } from '@skep/kernel';
import type { RawData, WebSocket } from 'ws';
import type { z } from 'zod';

import type { Principal } from '../access/principal.ts';
import type { RequestScope } from '../access/request-scope.ts';
import { runInScope } from '../access/scoped-state.ts';
import { toSwarmError } from '../request/problem.filter.ts';
import type { RequestContext } from '../request/request-context.ts';
import { validateValue } from '../request/validate.ts';

/** The options of a gateway's socket. See `SOCKETS` in the contract. */
export interface SocketOptions {
  /** Under `/api/v1`, with `:name` parts. */
  readonly path: string;
  readonly access: Access;
  readonly scope: Scope;
  /** Compression is worth it for JSON state, not for terminals. */
  readonly isCompressed: boolean;
  /** Builds the last frame, which reports why the socket is closed. */
  readonly closingFrame: (error: SwarmError) => unknown;
  /** Builds the response to an invalid frame. Default: the closing frame. */
  readonly errorFrame?: (error: SwarmError) => unknown;
  readonly errorCloseCode: number;
}

/** Resolves when the frame is handled. Any error has been sent to the client by then. */
type Handler = (frame: unknown) => Promise<void>;

/** Maximum number of queued frames. */
const FRAMES_WAITING_MAX = 1000;

/**
 * An accepted WebSocket and its principal. Frames are dispatched by type to the gateway's handlers, one at a time.
 * Binary frames and acknowledgements bypass the queue, because they are frequent.
 */
export class Connection {
  readonly socket: WebSocket;
  readonly context: RequestContext;
  readonly principal: Principal;
  readonly scope: RequestScope;
  /** Values of the `:name` parts of the path. */
  readonly params: Readonly<Record<string, string>>;
  readonly #options: SocketOptions;
  #handlers: ReadonlyMap<string, Handler> = new Map();
  #end: (() => void) | undefined;
  #isEnded = false;
  readonly #handling = new Mutex();
  #waiting = 0;
  /** Called when the client acknowledges bytes. */
  onAck: ((bytes: number) => void) | undefined;
  onBytes: ((data: Uint8Array) => void) | undefined;

  constructor(
    socket: WebSocket,
    client: Pick<Connection, 'context' | 'principal' | 'scope' | 'params'>,
    options: SocketOptions,
  ) {
    this.socket = socket;
    this.context = client.context;
    this.principal = client.principal;
    this.scope = client.scope;
    this.params = client.params;
    this.#options = options;
  }

  listen(handlers: ReadonlyMap<string, Handler>): void {
    this.#handlers = handlers;
    this.socket.on('message', (data: RawData, isBinary: boolean) => {
      try {
        this.#receive(data, isBinary);
      } catch (error: unknown) {
        this.fail(error);
      }
    });
  }

  /** `end` is called once, by {@link end}. */
  whenEnded(end: () => void): void {
    this.#end = end;
  }

  /** Stops the work that runs for the socket. */
  end(): void {
    this.#isEnded = true;
    this.#end?.();
    this.#end = undefined;
  }

  /** Sends an error frame and closes the socket. */
  fail(thrown: unknown): void {
    const error = toSwarmError(thrown);
    const { errorFrame, closingFrame, errorCloseCode } = this.#options;
    if (this.socket.readyState === this.socket.OPEN) {
      this.socket.send(JSON.stringify((errorFrame ?? closingFrame)(error)));
    }
    this.socket.close(errorCloseCode, errorCloseCode === 1000 ? undefined : error.message.slice(0, 100));
  }

  #receive(data: RawData, isBinary: boolean): void {
    if (isBinary) {
      if (this.onBytes === undefined) {
        throw new SwarmError('invalid_argument', 'this WebSocket accepts only text frames');
      }
      this.onBytes(toBytes(data));
      return;
    }
    const frame = parseFrame(data);
    if (frame['t'] === 'ack' && this.onAck !== undefined && isCount(frame['bytes'])) {
      this.onAck(frame['bytes']);
      return;
    }
    const handler = this.#handlers.get(String(frame['t']));
    if (handler === undefined) {
      const types = [...this.#handlers.keys()].join(', ');
      throw new SwarmError('invalid_argument', `t: must be one of ${types}`);
    }
    this.#waiting += 1;
    if (this.#waiting > FRAMES_WAITING_MAX) {
      throw new SwarmError('resource_exhausted', 'too many frames are queued');
    }
    void this.#handling.run(async () => {
      this.#waiting -= 1;
      try {
        await (this.#isEnded ? undefined : runInScope(this.scope, () => handler(frame)));
      } catch (error: unknown) {
        this.fail(error);
      }
    });
  }
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}

/** Parses one JSON text frame. @throws SwarmError `invalid_argument`. */
function parseFrame(data: unknown): Readonly<Record<string, unknown>> {
  const frame = tryParseJson(String(data));
  if (frame === undefined) {
    throw new SwarmError('invalid_argument', 'the frame is not valid JSON');
  }
  if (typeof frame !== 'object' || frame === null) {
    throw new SwarmError('invalid_argument', 'a frame must be a JSON object');
  }
  return frame as Readonly<Record<string, unknown>>;
}

function toBytes(data: RawData): Uint8Array {
  if (Array.isArray(data)) {
    return Buffer.concat(data);
  }
  return data instanceof ArrayBuffer ? new Uint8Array(data) : data;
}

/** Parameter decorator that injects the frame, validated in the same way as an HTTP body. */
export const Frame = (schema: z.ZodType): ParameterDecorator =>
  MessageBody({ transform: (frame: unknown) => validateValue(schema, frame) });

/** Parameter decorator that injects the frame's {@link Connection}. */
export const By = ConnectedSocket;

/** Sends the exceptions of gateway methods to the client. */
@Catch()
@Injectable()
export class FrameFilter implements ExceptionFilter {
  catch(thrown: unknown, host: ArgumentsHost): void {
    host.switchToWs().getClient<Connection>().fail(thrown);
  }
}
