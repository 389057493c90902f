import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';

import { destroyOnHalfClose } from './half-close.ts';
import { readMessages, sendMessage, type MessageStream } from './message-stream.ts';
import { writeMetadata, type GrpcMetadata } from './metadata.ts';
import { GRPC, GrpcError, decodeStatusMessage } from './status.ts';

/** With less, large transfers wait for each other's round trips. */
const WINDOW_BYTES = 8 * 1024 * 1024;

export interface CallOptions {
  readonly metadata?: GrpcMetadata;
  /** Gives the call up. */
  readonly signal?: AbortSignal | undefined;
}

/** A call that we make. Its messages end in an error when its status is one. */
export interface GrpcRequest extends MessageStream {
  /** Says that no more messages come from us. */
  readonly end: () => void;
  /** Gives the call up. */
  readonly cancel: () => void;
}

/** Makes calls on a connection whose other end serves gRPC. */
export class GrpcClient {
  readonly #session: ClientHttp2Session;
  /** Fires when the connection has ended. */
  readonly signal: AbortSignal;

  constructor(connection: Duplex) {
    const gone = new AbortController();
    this.signal = gone.signal;
    this.#session = connect('http://localhost', {
      createConnection: () => connection,
      settings: { initialWindowSize: WINDOW_BYTES, enablePush: false },
    });
    this.#session.once('connect', () => this.#session.setLocalWindowSize(WINDOW_BYTES));
    this.#session.on('error', () => this.#session.destroy());
    destroyOnHalfClose(this.#session, connection);
    const ended = (): void => {
      connection.destroy();
      gone.abort(new GrpcError(GRPC.unavailable, 'the connection is closed'));
    };
    this.#session.once('close', ended);
    connection.once('close', () => {
      this.#session.destroy();
      ended();
    });
  }

  /** Begins a call with messages both ways. */
  open(path: string, { metadata = {}, signal }: CallOptions = {}): GrpcRequest {
    signal?.throwIfAborted();
    if (this.#session.closed || this.#session.destroyed) {
      throw new GrpcError(GRPC.unavailable, 'the connection is closed');
    }
    const stream = this.#session.request({
      ...writeMetadata(metadata),
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    const status = statusOf(stream);
    const cancel = (): void => stream.close(constants.NGHTTP2_CANCEL);
    signal?.addEventListener('abort', cancel, { once: true });
    stream.once('close', () => signal?.removeEventListener('abort', cancel));
    return {
      messages: messagesOf(stream, status),
      send: (message) => sendMessage(stream, message),
      end: () => {
        stream.end();
      },
      cancel,
    };
  }

  /** A call with one message each way. @throws GrpcError its status. */
  async ask(path: string, message: Uint8Array, options: CallOptions = {}): Promise<Buffer> {
    const call = this.open(path, options);
    await call.send(message);
    call.end();
    let answer: Buffer | undefined;
    for await (const each of call.messages) {
      answer ??= each;
    }
    if (answer === undefined) {
      throw new GrpcError(GRPC.internal, 'the call ended without a response');
    }
    return answer;
  }

  close(): void {
    this.#session.destroy();
  }
}

/** Settles with the call's status, undefined when all is well. Never rejects. */
function statusOf(stream: ClientHttp2Stream): Promise<GrpcError | undefined> {
  return new Promise((resolve) => {
    const settle = (headers: Readonly<Record<string, unknown>>): void => {
      const code = headers['grpc-status'];
      if (typeof code === 'string') {
        const message = headers['grpc-message'];
        const text = typeof message === 'string' ? decodeStatusMessage(message) : '';
        resolve(Number(code) === GRPC.ok ? undefined : new GrpcError(Number(code), text));
      }
    };
    // A call that fails at once has its status among the headers.
    stream.once('response', settle);
    stream.once('trailers', settle);
    stream.on('error', () => undefined);
    stream.once('close', () => {
      const isGivenUp = stream.rstCode === constants.NGHTTP2_CANCEL;
      resolve(
        isGivenUp
          ? new GrpcError(GRPC.cancelled, 'the call was cancelled')
          : new GrpcError(GRPC.unavailable, 'the call ended without a status'),
      );
    });
  });
}

async function* messagesOf(
  stream: ClientHttp2Stream,
  status: Promise<GrpcError | undefined>,
): AsyncGenerator<Buffer, void, undefined> {
  try {
    yield* readMessages(stream);
  } catch (error) {
    throw (await status) ?? error;
  }
  const failure = await status;
  if (failure !== undefined) {
    throw failure;
  }
}
