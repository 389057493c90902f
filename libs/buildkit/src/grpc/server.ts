import { performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';

import { errorMessage } from '@skep/kernel';

import { destroyOnHalfClose } from './half-close.ts';
import { readMessages, sendMessage, type MessageStream } from './message-stream.ts';
import { readMetadata, type GrpcMetadata } from './metadata.ts';
import { GRPC, GrpcError, encodeStatusMessage, isGrpcError } from './status.ts';

/** Concurrent calls per connection. */
const CONCURRENT_CALLS_MAX = 1000;

/** The server side of a call. */
export interface GrpcCall extends MessageStream {
  readonly metadata: GrpcMetadata;
  /** Aborts when the client cancels the call or disconnects. */
  readonly signal: AbortSignal;
}

/** Handles a call. A thrown {@link GrpcError} becomes its status. Other errors become `unknown` with their message. */
export type GrpcMethod = (call: GrpcCall) => Promise<void>;

export interface GrpcServer {
  close(): void;
}

/**
 * Serves gRPC on an upgraded connection. Methods are keyed by path, such as `/moby.buildkit.v1.Control/Solve`. An
 * unknown method returns `unimplemented`, which lets clients fall back.
 */
export function serveGrpc(
  connection: Duplex,
  methods: ReadonlyMap<string, GrpcMethod>,
  onEnd: () => void = () => undefined,
  responseHeaders: () => Readonly<Record<string, string>> = () => ({}),
): GrpcServer {
  const session = performServerHandshake(connection, {
    settings: { maxConcurrentStreams: CONCURRENT_CALLS_MAX },
  });
  // Node reports the way that clients shut down the session as an error.
  session.on('error', () => session.destroy());
  destroyOnHalfClose(session, connection);
  session.once('close', () => {
    connection.destroy();
    onEnd();
  });
  session.on('stream', (stream, headers, _flags, rawHeaders) => {
    const method = methods.get(headers[':path'] ?? '');
    void serveCall(stream, method, readMetadata(rawHeaders), responseHeaders());
  });
  return {
    close: () => {
      session.destroy();
    },
  };
}

async function serveCall(
  stream: ServerHttp2Stream,
  method: GrpcMethod | undefined,
  metadata: GrpcMetadata,
  headers: Readonly<Record<string, string>>,
): Promise<void> {
  const cancelled = new AbortController();
  stream.on('error', () => undefined);
  stream.once('close', () => {
    cancelled.abort(new GrpcError(GRPC.cancelled, 'the client cancelled the call'));
  });
  stream.respond(
    { ...headers, ':status': 200, 'content-type': 'application/grpc' },
    { waitForTrailers: true },
  );
  let failure: GrpcError | undefined;
  stream.once('wantTrailers', () => {
    if (!stream.destroyed) {
      stream.sendTrailers(trailersOf(failure));
    }
  });
  try {
    if (method === undefined) {
      throw new GrpcError(GRPC.unimplemented, 'unknown method');
    }
    await method({
      metadata,
      signal: cancelled.signal,
      messages: readMessages(stream),
      send: (message) => sendMessage(stream, message),
    });
  } catch (error) {
    failure = isGrpcError(error) ? error : new GrpcError(GRPC.unknown, errorMessage(error));
  }
  stream.end();
  // Discard further input, so that flow control does not block the client.
  stream.resume();
}

function trailersOf(failure: GrpcError | undefined): Record<string, string> {
  if (failure === undefined) {
    return { 'grpc-status': String(GRPC.ok) };
  }
  const { code, message, details } = failure;
  return {
    'grpc-status': String(code),
    'grpc-message': encodeStatusMessage(message),
    ...(details === undefined
      ? {}
      : { 'grpc-status-details-bin': Buffer.from(details).toString('base64').replace(/=+$/, '') }),
  };
}
