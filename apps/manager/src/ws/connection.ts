import {
  Catch,
  Injectable,
  type ArgumentsHost,
  type ExceptionFilter,
  type PipeTransform,
} from '@nestjs/common';
import { ConnectedSocket, MessageBody } from '@nestjs/websockets';
import type { Access } from '@skep/contract';
import { Mutex } from '@skep/io/concurrency';
import { SwarmError } from '@skep/kernel';
import type { RawData, WebSocket } from 'ws';
import type { z } from 'zod';

import type { Principal } from '../access/principal.ts';
import { toSwarmError } from '../request/problem.filter.ts';
import type { RequestContext } from '../request/request-context.ts';
import { validateValue } from '../request/validate.ts';

/** What a gateway says of its socket. The table of them is `SOCKETS` in the contract. */
export interface SocketOptions {
  /** Under `/api/v1`, with `:name` parts. */
  readonly path: string;
  readonly access: Access;
  /** Compression is worth it for JSON state, not for terminals. */
  readonly isCompressed: boolean;
  /** The frame that tells a client why its socket is closed. */
  readonly farewell: (error: SwarmError) => unknown;
  /** The frame that answers one that was wrong; as the farewell when absent. */
  readonly refusal?: (error: SwarmError) => unknown;
  readonly refusalCode: number;
}

/** Resolves when the frame has been dealt with; what it throws has been told to the client by then. */
type Handler = (frame: unknown) => Promise<void>;

/** Frames that wait for the one before them. */
const FRAMES_WAITING_MAX = 1000;

/**
 * An accepted socket with what is known of who opened it. Frames go to the gateway's handlers by their type, one after
 * the other. Two kinds go by themselves, for they come by the thousand: bytes, and acknowledgements of what was sent.
 */
export class Connection {
  readonly socket: WebSocket;
  readonly context: RequestContext;
  readonly principal: Principal;
  /** Values of the `:name` parts of the path. */
  readonly params: Readonly<Record<string, string>>;
  readonly #options: SocketOptions;
  #handlers: ReadonlyMap<string, Handler> = new Map();
  #end: (() => void) | undefined;
  #isEnded = false;
  readonly #handling = new Mutex();
  #waiting = 0;
  /** The client has dealt with so many bytes. */
  onAck: ((bytes: number) => void) | undefined;
  onBytes: ((data: Uint8Array) => void) | undefined;

  constructor(
    socket: WebSocket,
    who: Pick<Connection, 'context' | 'principal' | 'params'>,
    options: SocketOptions,
  ) {
    this.socket = socket;
    this.context = who.context;
    this.principal = who.principal;
    this.params = who.params;
    this.#options = options;
  }

  listen(handlers: ReadonlyMap<string, Handler>): void {
    this.#handlers = handlers;
    this.socket.on('message', (data: RawData, isBinary: boolean) => {
      try {
        this.#receive(data, isBinary);
      } catch (error: unknown) {
        this.refuse(error);
      }
    });
  }

  /** `end` is called once, by {@link end}. */
  whenEnded(end: () => void): void {
    this.#end = end;
  }

  /** Ends what runs for the socket. */
  end(): void {
    this.#isEnded = true;
    this.#end?.();
    this.#end = undefined;
  }

  /** Answers a frame that cannot be served, and closes the socket. */
  refuse(thrown: unknown): void {
    const error = toSwarmError(thrown);
    const { refusal, farewell, refusalCode } = this.#options;
    if (this.socket.readyState === this.socket.OPEN) {
      this.socket.send(JSON.stringify((refusal ?? farewell)(error)));
    }
    this.socket.close(refusalCode, refusalCode === 1000 ? undefined : error.message.slice(0, 100));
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
      const known = [...this.#handlers.keys()].join(', ');
      throw new SwarmError('invalid_argument', `t: must be one of ${known}`);
    }
    this.#waiting += 1;
    if (this.#waiting > FRAMES_WAITING_MAX) {
      throw new SwarmError('resource_exhausted', 'too many frames are queued');
    }
    void this.#handling.run(async () => {
      this.#waiting -= 1;
      try {
        await (this.#isEnded ? undefined : handler(frame));
      } catch (error: unknown) {
        this.refuse(error);
      }
    });
  }
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}

/** Parses one JSON text frame. @throws SwarmError `invalid_argument`. */
function parseFrame(data: unknown): Readonly<Record<string, unknown>> {
  let frame: unknown;
  try {
    frame = JSON.parse(String(data));
  } catch {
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

/** Validates a frame, as bodies over HTTP are. */
class FramePipe implements PipeTransform {
  readonly #schema: z.ZodType;

  constructor(schema: z.ZodType) {
    this.#schema = schema;
  }

  transform(value: unknown): unknown {
    return validateValue(this.#schema, value);
  }
}

/** The frame of a gateway's method, validated. */
export const Frame = (schema: z.ZodType): ParameterDecorator => MessageBody(new FramePipe(schema));

/** The connection that a frame came by. */
export const By = ConnectedSocket;

/** What a gateway's method throws is told to its client, as over HTTP. */
@Catch()
@Injectable()
export class FrameFilter implements ExceptionFilter {
  catch(thrown: unknown, host: ArgumentsHost): void {
    host.switchToWs().getClient<Connection>().refuse(thrown);
  }
}
