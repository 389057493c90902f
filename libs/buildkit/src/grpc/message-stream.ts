import { once } from 'node:events';
import type { Duplex } from 'node:stream';

import { FrameReader, frameMessage } from './frames.ts';
import { GRPC, GrpcError } from './status.ts';

/** Backpressure starts here. A chunk is at most one HTTP/2 frame of 16 KiB. */
const QUEUED_CHUNKS_MAX = 256;

/** The messages of a call, in both directions. */
export interface MessageStream {
  /** Ends when the peer closes its sending side. */
  readonly messages: AsyncIterable<Buffer>;
  /** Resolves when the stream can accept more data. @throws GrpcError if the call has ended. */
  readonly send: (message: Uint8Array) => Promise<void>;
}

/**
 * Reads the messages of an HTTP/2 stream. Leaving early does not destroy the stream.
 * A server that finishes first resets the stream with NO_ERROR. Node's own iterator reports that as a premature close
 * and drops the buffered messages, so this function reads the stream directly.
 */
export async function* readMessages(stream: Duplex): AsyncGenerator<Buffer, void, undefined> {
  const reader = new FrameReader();
  let wake: (() => void) | undefined;
  const onChange = (): void => wake?.();
  const chunks: Buffer[] = [];
  // `read()` would copy all buffered chunks into one.
  const onData = (chunk: Buffer): void => {
    if (chunks.push(chunk) >= QUEUED_CHUNKS_MAX) {
      stream.pause();
    }
    onChange();
  };
  stream.on('data', onData).on('end', onChange).on('close', onChange);
  try {
    while (chunks.length > 0 || !stream.readableEnded) {
      const chunk = chunks.shift();
      if (chunk !== undefined) {
        for (const message of reader.push(chunk)) {
          yield message;
        }
      } else if (stream.destroyed) {
        throw stream.errored ?? new GrpcError(GRPC.unavailable, 'the call was interrupted');
      } else {
        stream.resume();
        await new Promise<void>((resolve) => (wake = resolve));
      }
    }
  } finally {
    stream.off('data', onData).off('end', onChange).off('close', onChange);
  }
  if (!reader.isBetweenMessages) {
    throw new GrpcError(GRPC.unavailable, 'the call ended in the middle of a message');
  }
}

export async function sendMessage(stream: Duplex, message: Uint8Array): Promise<void> {
  if (stream.destroyed || stream.writableEnded) {
    throw new GrpcError(GRPC.unavailable, 'the call has already ended');
  }
  if (stream.write(frameMessage(message))) {
    return;
  }
  const settled = new AbortController();
  const { signal } = settled;
  try {
    await Promise.race([once(stream, 'drain', { signal }), once(stream, 'close', { signal })]);
  } finally {
    settled.abort();
  }
}
