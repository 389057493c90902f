import { performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';

import { errorMessage } from '@skep/kernel';

import { destroyOnHalfClose } from './half-close.ts';
import { readMessages, sendMessage, type MessageStream } from './message-stream.ts';
import { readMetadata, type GrpcMetadata } from './metadata.ts';
import { GRPC, GrpcError, encodeStatusMessage, isGrpcError } from './status.ts';

/** Calls of one connection at the same time. */
const CALLS_MAX = 1000;

/** A call that a client makes of us. */
export interface GrpcCall extends MessageStream {
  readonly metadata: GrpcMetadata;
  /** Fires when the client gives the call up, or has gone. */
  readonly signal: AbortSignal;
}

/** Serves a call to its end. What it throws is the call's status; a fault that is no {@link GrpcError} has none but its text. */
export type GrpcMethod = (call: GrpcCall) => Promise<void>;

export interface GrpcServing {
  /** Ends the connection. */
  close(): void;
}

/**
 * Serves gRPC on a connection that has become HTTP/2, by path: `/moby.buildkit.v1.Control/Solve`. A path that is not
 * there is refused as gRPC has it: clients then do without.
 */
export function serveGrpc(
  connection: Duplex,
  methods: ReadonlyMap<string, GrpcMethod>,
  onEnd: () => void = () => undefined,
  responseHeaders: () => Readonly<Record<string, string>> = () => ({}),
): GrpcServing {
  const session = performServerHandshake(connection, { settings: { maxConcurrentStreams: CALLS_MAX } });
  // Clients say good-bye in a way that Node takes for an error, and then end the connection.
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
  const gone = new AbortController();
  stream.on('error', () => undefined);
  stream.once('close', () => {
    gone.abort(new GrpcError(GRPC.cancelled, 'the client cancelled the call'));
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
      signal: gone.signal,
      messages: readMessages(stream),
      send: (message) => sendMessage(stream, message),
    });
  } catch (error) {
    failure = isGrpcError(error) ? error : new GrpcError(GRPC.unknown, errorMessage(error));
  }
  stream.end();
  // What the client still sends is not wanted, but it must not wait for us to take it.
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
