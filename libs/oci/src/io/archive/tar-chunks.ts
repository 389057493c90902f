import { readSync } from 'node:fs';
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';

import { trackCopiedBytes, trackStreamedBytes } from '@skep/io/buffer-gc';

import { detectCompression } from '../../core/media-types.ts';
import { decompress, peek } from './decompress.ts';

const READ_BYTES = 256 * 1024;
/** Each chunk is a round trip to the thread pool. With 256 KiB, a pull takes about 20% more CPU time. */
const GUNZIP_BYTES = 1024 * 1024;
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

async function* gunzip(chunks: Chunks): AsyncGenerator<Buffer> {
  // The iterator reports errors, except those of the source after the reader has stopped.
  const output = createGunzip({ chunkSize: GUNZIP_BYTES }).on('error', () => undefined);
  const feed = async (): Promise<void> => {
    let fedBytes = 0;
    for await (const chunk of chunks) {
      fedBytes += chunk.length;
      // The next chunk overwrites this one.
      await new Promise((resolve) => output.write(chunk, resolve));
      // zlib ends the output at padding after the last member.
      if (output.destroyed || output.bytesWritten < fedBytes) {
        break;
      }
    }
    output.end();
  };
  feed().catch((error: unknown) => output.destroy(error as Error));
  for await (const chunk of output as AsyncIterable<Buffer>) {
    // The iterator may have copied the chunk once.
    trackStreamedBytes(2 * chunk.length);
    yield chunk;
  }
}

/** A stream reads ahead, so it needs chunks that stay valid. */
async function* copies(chunks: Chunks): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    yield Buffer.from(chunk);
  }
}
