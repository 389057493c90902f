import { PassThrough, Transform, Writable, type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

import { trackCopiedBytes, trackStreamedBytes } from '@skep/io/buffer-gc';
import { SwarmError } from '@skep/kernel';

import { THREAD_CHUNK_BYTES } from './record-output.ts';

const COALESCE_DELAY_MS = 10;

/**
 * Returns a stream of what `produce` writes. Destroying the stream aborts the signal. The stream ends, fails or closes
 * only after `produce` has settled, so its files are released by then.
 */
export function producedStream(
  produce: (output: Writable, signal: AbortSignal) => Promise<unknown>,
): Readable {
  const abort = new AbortController();
  const output = new PassThrough({
    transform(chunk: Buffer, _encoding, callback): void {
      trackStreamedBytes(chunk.length);
      callback(null, chunk);
    },
    destroy(error, callback): void {
      abort.abort();
      void settled.then(() => {
        callback(error);
      });
    },
  });
  const settled: Promise<unknown> = produce(output, abort.signal).then(
    () => output.end(),
    (error: unknown) => output.destroy(error instanceof Error ? error : new Error(String(error))),
  );
  return output;
}

/** Destroys a stream and waits until it has released its files. */
export async function release(stream: Readable): Promise<void> {
  if (!stream.destroy().closed) {
    await new Promise((resolve) => stream.once('close', resolve));
  }
}

/** Sends a {@link producedStream}, and waits until it has released its files. Does not end `socket`. */
export async function sendProduced(stream: Readable, socket: Writable, signal: AbortSignal): Promise<void> {
  // Without an error, `pipeline` would wait forever for a stream that has ended with unread data.
  socket.once('close', () => stream.destroy(new SwarmError('unavailable', 'the receiver disconnected')));
  try {
    await pipeline(stream, freeingWriter(socket), { signal });
  } finally {
    await release(stream);
  }
}

/**
 * Writes the chunks of a worker thread to `socket`, and frees each as soon as it is sent. Left to V8, they cause a full
 * collection every few megabytes. Does not end `socket`.
 */
function freeingWriter(socket: Writable): Writable {
  return new Writable({
    write(chunk: Buffer, _encoding, callback): void {
      socket.write(chunk, (error) => {
        if (!error && chunk.buffer instanceof ArrayBuffer && chunk.buffer.byteLength === THREAD_CHUNK_BYTES) {
          chunk.buffer.transfer(0);
        }
        callback(error);
      });
    },
  });
}

/** Joins small chunks, and delays none by more than a few milliseconds. Each result has a separate buffer. */
export function coalesceChunks(): Transform {
  let buffer = Buffer.allocUnsafeSlow(THREAD_CHUNK_BYTES);
  let length = 0;
  let timer: NodeJS.Timeout | undefined;
  const flush = (): void => {
    clearTimeout(timer);
    timer = undefined;
    const filled = buffer.subarray(0, length);
    length = 0;
    if (filled.length > buffer.length / 2) {
      buffer = Buffer.allocUnsafeSlow(THREAD_CHUNK_BYTES);
      stream.push(filled);
    } else if (filled.length > 0) {
      stream.push(new Uint8Array(filled));
    }
  };
  const stream: Transform = new Transform({
    readableObjectMode: true,
    readableHighWaterMark: 1,
    transform(chunk: Buffer, _encoding, callback): void {
      for (let done = 0; done < chunk.length;) {
        const count = chunk.copy(buffer, length, done);
        done += count;
        length += count;
        if (length === buffer.length) {
          flush();
        }
      }
      trackCopiedBytes(chunk.length);
      timer ??= setTimeout(flush, COALESCE_DELAY_MS);
      callback();
    },
    flush(callback): void {
      flush();
      callback();
    },
    destroy(error, callback): void {
      clearTimeout(timer);
      callback(error);
    },
  });
  return stream;
}
