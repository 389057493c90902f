import { Readable } from 'node:stream';

import { ERROR_CODES, SwarmError } from '@skep/kernel';

const CHUNK_BYTES = 64 * 1024;

/** A duplex byte stream to a node, independent of its transport. */
export interface BytePipe {
  onData(callback: (data: Uint8Array) => void): void;
  /** Called once, after all data. There is no error if the operation succeeded on the node. */
  onClose(callback: (error?: SwarmError) => void): void;
  onDrain(callback: () => void): void;
  /** Returns false if the data was accepted but the buffer is full. Wait for `onDrain` before sending more. */
  send(data: Uint8Array<ArrayBuffer>): boolean;
  /** Ends the sending direction. */
  end(): void;
  pause(): void;
  resume(): void;
  close(): void;
}

/** Restores the node's original error code, because a stream reports every error as `unavailable`. */
export function unwrapNodeError(error: SwarmError): SwarmError {
  const code = ERROR_CODES.find((each) => each === error.details['code']);
  return code === undefined ? error : new SwarmError(code, error.message, { cause: error });
}

/** Adapts a pipe to a Readable with backpressure. Destroying it cancels the operation on the node. */
export function readPipe(pipe: BytePipe): Readable {
  const readable = new Readable({
    read: () => {
      pipe.resume();
    },
    destroy: (error, done) => {
      pipe.close();
      done(error);
    },
  });
  // The node can disconnect before a reader is attached. A later read still gets the error.
  readable.on('error', () => undefined);
  pipe.onClose((error) => {
    if (error === undefined) {
      readable.push(null);
    } else {
      readable.destroy(unwrapNodeError(error));
    }
  });
  pipe.onData((data) => {
    if (!readable.push(data)) {
      pipe.pause();
    }
  });
  return readable;
}

/** Writes `source` to a pipe with backpressure. Resolves when the node has processed all of it. */
export async function writePipe(pipe: BytePipe, source: AsyncIterable<Uint8Array>): Promise<void> {
  const ended = new AbortController();
  let wake: () => void = () => undefined;
  const closed = new Promise<void>((resolve, reject) => {
    pipe.onClose((error) => {
      ended.abort();
      wake();
      if (error === undefined) {
        resolve();
      } else {
        reject(unwrapNodeError(error));
      }
    });
  });
  // Avoids an unhandled rejection before it is awaited below.
  closed.catch(() => undefined);
  pipe.onData(() => undefined);
  pipe.onDrain(() => {
    wake();
  });
  try {
    for await (const chunk of source) {
      for (let offset = 0; offset < chunk.byteLength && !ended.signal.aborted; offset += CHUNK_BYTES) {
        const drained = new Promise<void>((resolve) => {
          wake = resolve;
        });
        if (!pipe.send(new Uint8Array(chunk.subarray(offset, offset + CHUNK_BYTES)))) {
          await drained;
        }
      }
      if (ended.signal.aborted) {
        break;
      }
    }
    if (!ended.signal.aborted) {
      pipe.end();
    }
    await closed;
  } finally {
    pipe.close();
  }
}

/**
 * Writes `source` to a pipe while it returns the pipe's output, both with backpressure. An error of `source` fails the
 * output, and destroying the output cancels the operation on the node.
 */
export function exchangePipe(pipe: BytePipe, source: AsyncIterable<Uint8Array>): Readable {
  const listeners: ((error?: SwarmError) => void)[] = [];
  const onClose: BytePipe['onClose'] = (callback) => void listeners.push(callback);
  const notify = (error?: SwarmError): void => listeners.splice(0).forEach((listener) => listener(error));
  const close = (): void => {
    pipe.close();
    notify();
  };
  const ignore = (): void => undefined;
  const output = readPipe({ ...pipe, onClose, close });
  writePipe({ ...pipe, onClose, onData: ignore, close: ignore }, source).catch((error: unknown) => {
    output.destroy(error as Error);
  });
  pipe.onClose(notify);
  return output;
}

type StreamControls = Pick<BytePipe, 'onClose' | 'onDrain' | 'pause' | 'resume' | 'close'>;

/** Delegates flow control and closing to `stream`, for adapters that convert only its data. */
export function controlsOf(stream: StreamControls): StreamControls {
  return {
    onClose: (callback) => stream.onClose(callback),
    onDrain: (callback) => stream.onDrain(callback),
    pause: () => stream.pause(),
    resume: () => stream.resume(),
    close: () => stream.close(),
  };
}
