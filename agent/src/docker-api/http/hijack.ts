import type { Duplex, Readable } from 'node:stream';

import { frameHeader, type StreamName } from '@skep/docker-api';
import { isErrno } from '@skep/io/fs';

import type { AttachedStreams } from '../../engine/api/container-api.ts';
import { DetachKeyFilter } from './detach-keys.ts';
import { writeAll } from './streams.ts';

export interface PipeOptions {
  readonly hasTerminal: boolean;
  /** Whether stdout and stderr are multiplexed into frames. Otherwise the output is raw. */
  readonly isFramed: boolean;
  /** The detach sequence of this client, if any. */
  readonly detachKeys?: Uint8Array | undefined;
  /** Awaited before the connection closes, so that the exit code is available when the client requests it. */
  readonly beforeEnd?: () => Promise<unknown>;
}

/**
 * Copies bytes between a hijacked connection and a process, with backpressure in both directions, until the output ends
 * or the client disconnects or detaches. A client detaches by sending the detach keys or by closing a TTY connection.
 * The docker CLI does the latter, because it handles the keys itself.
 */
export async function pipeStreams(
  socket: Duplex,
  streams: AttachedStreams,
  options: PipeOptions,
): Promise<{ readonly isDetached: boolean }> {
  const result = { isDetached: false };
  const stopInput = pumpInput(socket, streams, {
    ...options,
    onDetach: () => {
      result.isDetached = true;
    },
  });
  const onClose = (): void => {
    result.isDetached ||= options.hasTerminal && streams.stdin !== undefined;
    streams.detach();
  };
  socket.once('close', onClose);
  const cancelLinger = options.hasTerminal ? lingerAfterInputEnd(socket, onClose) : () => undefined;
  if (socket.destroyed) {
    onClose();
  }
  try {
    await Promise.all([
      pumpOutput(streams.stdout, socket, options.isFramed ? 'stdout' : undefined),
      streams.stderr === undefined
        ? undefined
        : pumpOutput(streams.stderr, socket, options.isFramed ? 'stderr' : undefined),
    ]);
    if (!result.isDetached) {
      await options.beforeEnd?.();
    }
    return result;
  } finally {
    stopInput();
    cancelLinger();
    socket.off('close', onClose);
    streams.detach();
    socket.end();
    // Discard further input, so that a client that keeps sending cannot hold the connection open.
    socket.resume();
    destroyAfterLinger(socket);
  }
}

/** How long TTY output is still sent after the client has closed its input. dockerd stops immediately. */
const TERMINAL_LINGER_MS = 1000;

/** Calls `onTimeout` shortly after the client closes its input. Returns a function that cancels the call. */
function lingerAfterInputEnd(socket: Duplex, onTimeout: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const onEnd = (): void => {
    timer = setTimeout(onTimeout, TERMINAL_LINGER_MS);
  };
  socket.once('end', onEnd);
  if (socket.readableEnded) {
    onEnd();
  }
  return () => {
    socket.off('end', onEnd);
    clearTimeout(timer);
  };
}

/** How long a client may keep a half-closed connection open. */
const LINGER_MS = 5000;

function destroyAfterLinger(socket: Duplex): void {
  const timer = setTimeout(() => {
    socket.destroy();
  }, LINGER_MS);
  timer.unref();
  socket.once('close', () => {
    clearTimeout(timer);
  });
}

/** Copies output until it ends or the connection closes. A premature close of the source counts as EOF. */
async function pumpOutput(source: Readable, socket: Duplex, frame: StreamName | undefined): Promise<void> {
  try {
    for await (const chunk of source as AsyncIterable<Buffer>) {
      // Send the header and the payload in one write.
      socket.cork();
      if (frame !== undefined) {
        socket.write(frameHeader(frame, chunk.length));
      }
      const written = writeAll(socket, chunk);
      socket.uncork();
      if (!(await written)) {
        return;
      }
    }
  } catch (error) {
    if (!socket.destroyed && !isErrno(error, 'ERR_STREAM_PREMATURE_CLOSE')) {
      throw error;
    }
  }
}

/** Frees a written chunk. The garbage collector rarely runs here, so a long stream would hold tens of megabytes. */
function freeChunk(chunk: Uint8Array): void {
  const { buffer } = chunk;
  // A small chunk is a slice of a shared pool.
  if (buffer instanceof ArrayBuffer && buffer.byteLength === chunk.byteLength) {
    buffer.transfer(0);
  }
}

/** Copies the client's input to stdin. Returns a function that stops copying. */
function pumpInput(
  socket: Duplex,
  streams: AttachedStreams,
  options: PipeOptions & { readonly onDetach: () => void },
): () => void {
  const { stdin } = streams;
  if (stdin === undefined) {
    // Keep reading to detect the client's EOF. Otherwise its half of the connection stays open.
    socket.resume();
    return () => undefined;
  }
  const filter = options.detachKeys === undefined ? undefined : new DetachKeyFilter(options.detachKeys);
  const onData = (chunk: Buffer): void => {
    const filtered = filter === undefined ? { pass: chunk, isDetached: false } : filter.push(chunk);
    const { pass } = filtered;
    const release = (error?: Error | null): void => {
      if (!(error instanceof Error)) {
        freeChunk(pass);
      }
    };
    if (pass.length > 0 && !stdin.write(pass, release)) {
      socket.pause();
      stdin.once('drain', () => socket.resume());
    }
    if (filtered.isDetached) {
      options.onDetach();
      streams.detach();
      socket.end();
    }
  };
  const onEnd = (): void => {
    // A TTY has no EOF: a client that leaves must not terminate the process.
    if (!options.hasTerminal) {
      stdin.end();
    }
  };
  const stop = (): void => {
    socket.off('data', onData);
    socket.off('end', onEnd);
  };
  // Writes fail once the process has closed its stdin. Its output continues.
  stdin.on('error', () => {
    stop();
    socket.resume();
  });
  socket.on('data', onData);
  socket.once('end', onEnd);
  // An empty input can end while the process is still starting.
  if (socket.readableEnded) {
    onEnd();
  }
  // Reading the request body paused the socket.
  socket.resume();
  return stop;
}
