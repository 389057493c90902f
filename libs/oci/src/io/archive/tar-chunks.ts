import { readSync } from 'node:fs';
import { Readable } from 'node:stream';

import { trackCopiedBytes } from '@skep/io/buffer-gc';
import { gunzip } from '@skep/io/libc/gunzip';

import { detectCompression } from '../../core/media-types.ts';
import { decompress, peek } from './decompress.ts';

const READ_BYTES = 256 * 1024;
const MAGIC_BYTES = 4;

/**
 * Each chunk is valid until the next one is requested. Buffers are reused, because V8 runs a full garbage collection
 * for every few megabytes of new ones.
 */
export type Chunks = AsyncIterable<Buffer> | Iterable<Buffer>;

export function* readFileChunks(fd: number): Generator<Buffer> {
  const buffer = Buffer.allocUnsafeSlow(READ_BYTES);
  for (let length = readSync(fd, buffer); length > 0; length = readSync(fd, buffer)) {
    yield buffer.subarray(0, length);
  }
}

/** Reads a stream that allocates its chunks, and frees them early. */
export async function* readStreamChunks(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const chunk of stream) {
    trackCopiedBytes(chunk.length);
    yield chunk;
  }
}

/** Returns the {@link Chunks} of a plain, gzip or zstd archive after decompression. */
export async function* uncompressedChunks(archive: AsyncIterator<Buffer>): AsyncGenerator<Buffer> {
  const { head, chunks } = await peek(archive, MAGIC_BYTES);
  switch (detectCompression(head)) {
    case 'none':
      yield* chunks;
      break;
    case 'gzip':
      yield* gunzip(chunks);
      break;
    case 'zstd':
      yield* readStreamChunks(
        decompress(Readable.from(readStreamChunks(copies(chunks)), { highWaterMark: 1 }), 'zstd'),
      );
  }
}

/** A stream reads ahead, so it needs chunks that stay valid. */
async function* copies(chunks: Chunks): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    yield Buffer.from(chunk);
  }
}
