import type { Duplex } from 'node:stream';

import { SwarmError, isSwarmError } from '@skep/kernel';

/** How long a client may take to send the body of an upgrade request. */
const BODY_TIMEOUT_MS = 30_000;

export interface UpgradeBodyOptions {
  readonly socket: Duplex;
  /** The bytes received after the headers. */
  readonly head: Buffer;
  readonly contentLength: number;
  readonly isChunked: boolean;
  readonly bytesMax: number;
}

/**
 * Reads the body of an upgrade request. Node provides only the raw socket for such a request, and `docker exec` sends
 * its options in a body before the streams start. Bytes after the body are pushed back onto the socket.
 * @throws SwarmError `too_large`, `invalid_argument` for bad chunks, or `cancelled` if the client disconnects.
 */
export function readUpgradeBody(options: UpgradeBodyOptions): Promise<Buffer> {
  const { socket, head } = options;
  return new Promise((resolve, reject) => {
    let received: Buffer = head;
    const stop = (): void => {
      socket.pause();
      socket.off('data', onData);
      socket.off('close', onClose);
      clearTimeout(timer);
    };
    const fail = (error: SwarmError): void => {
      stop();
      reject(error);
    };
    const onClose = (): void => {
      fail(new SwarmError('cancelled', 'the client closed the connection before its request was complete'));
    };
    const timer = setTimeout(() => {
      fail(new SwarmError('deadline_exceeded', 'timed out reading the request body'));
    }, BODY_TIMEOUT_MS);
    const check = (): void => {
      try {
        const body = parseBody(received, options);
        if (body !== undefined) {
          stop();
          if (body.rest.length > 0) {
            socket.unshift(body.rest);
          }
          resolve(body.bytes);
        }
      } catch (cause) {
        fail(
          isSwarmError(cause)
            ? cause
            : new SwarmError('internal', 'failed to read the request body', { cause }),
        );
      }
    };
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      check();
    };
    socket.on('data', onData);
    socket.once('close', onClose);
    check();
  });
}

interface ParsedBody {
  readonly bytes: Buffer;
  readonly rest: Buffer;
}

/** Returns the body, or undefined if it is still incomplete. */
function parseBody(received: Buffer, options: UpgradeBodyOptions): ParsedBody | undefined {
  if (options.isChunked) {
    return parseChunked(received, options.bytesMax);
  }
  if (received.length < options.contentLength) {
    return undefined;
  }
  return {
    bytes: received.subarray(0, options.contentLength),
    rest: received.subarray(options.contentLength),
  };
}

/** Parses the chunked transfer coding (RFC 9112, section 7.1). Trailers are not supported. */
function parseChunked(received: Buffer, bytesMax: number): ParsedBody | undefined {
  const parts: Buffer[] = [];
  let size = 0;
  let offset = 0;
  for (;;) {
    const lineEnd = received.indexOf('\r\n', offset);
    if (lineEnd < 0) {
      return undefined;
    }
    const line = received.toString('latin1', offset, lineEnd);
    const chunkSize = /^[0-9a-f]{1,8}(;.*)?$/i.test(line) ? Number.parseInt(line, 16) : Number.NaN;
    if (Number.isNaN(chunkSize)) {
      throw new SwarmError('invalid_argument', 'the request body is not valid chunked encoding');
    }
    const end = lineEnd + 2 + chunkSize;
    size += chunkSize;
    if (size > bytesMax) {
      throw new SwarmError('too_large', `the request body is larger than ${String(bytesMax)} bytes`);
    }
    if (received.length < end + 2) {
      return undefined;
    }
    if (chunkSize === 0) {
      return { bytes: Buffer.concat(parts), rest: received.subarray(end + 2) };
    }
    parts.push(received.subarray(lineEnd + 2, end));
    offset = end + 2;
  }
}
