import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';

import { destroyOnHalfClose } from './half-close.ts';
import { readMessages, sendMessage, type MessageStream } from './message-stream.ts';
import { writeMetadata, type GrpcMetadata } from './metadata.ts';
import { GRPC, GrpcError, decodeStatusMessage } from './status.ts';

/** HTTP/2 flow control window. With a smaller one, large transfers stall on round trips. */
const WINDOW_BYTES = 8 * 1024 * 1024;

export interface CallOptions {
  readonly metadata?: GrpcMetadata;
  readonly signal?: AbortSignal | undefined;
}

/** The client side of a call. Iterating `messages` throws if the call ends with an error status. */
export interface GrpcRequest extends MessageStream {
  /** Closes the sending side. */
  readonly end: () => void;
  readonly cancel: () => void;
}

/** gRPC client on an existing connection. */
export class GrpcClient {
  readonly #session: ClientHttp2Session;
  /** Aborts when the connection closes. */
  readonly signal: AbortSignal;

  constructor(connection: Duplex) {
    const closed = new AbortController();
    this.signal = closed.signal;
    this.#session = connect('http://localhost', {
      createConnection: () => connection,
      settings: { initialWindowSize: WINDOW_BYTES, enablePush: false },
    });
    this.#session.once('connect', () => this.#session.setLocalWindowSize(WINDOW_BYTES));
    this.#session.on('error', () => this.#session.destroy());
    destroyOnHalfClose(this.#session, connection);
    const onClose = (): void => {
      connection.destroy();
      closed.abort(new GrpcError(GRPC.unavailable, 'the connection is closed'));
    };
    this.#session.once('close', onClose);
    connection.once('close', () => {
      this.#session.destroy();
      onClose();
    });
  }

  /** Starts a bidirectional streaming call. */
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

  /** Makes a unary call. @throws GrpcError with the status of the call. */
  async unary(path: string, message: Uint8Array, options: CallOptions = {}): Promise<Buffer> {
    const call = this.open(path, options);
    await call.send(message);
    call.end();
    let response: Buffer | undefined;
    for await (const each of call.messages) {
      response ??= each;
    }
    if (response === undefined) {
      throw new GrpcError(GRPC.internal, 'the call ended without a response');
    }
    return response;
  }

  close(): void {
    this.#session.destroy();
  }
}

/** Resolves to the error status of the call, or to undefined on success. Never rejects. */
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
    // A call that fails immediately has its status in the headers (Trailers-Only).
    stream.once('response', settle);
    stream.once('trailers', settle);
    stream.on('error', () => undefined);
    stream.once('close', () => {
      const isCancelled = stream.rstCode === constants.NGHTTP2_CANCEL;
      resolve(
        isCancelled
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
