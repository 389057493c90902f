import { Readable, pipeline } from 'node:stream';
import { createGunzip, createZstdDecompress } from 'node:zlib';

import type { Compression } from '../../core/media-types.ts';
import { ZstdFrameSplitter } from '../../core/zstd-frames.ts';

const CHUNK_BYTES = 256 * 1024;

/** Returns the decompressed content. An error of `source` becomes an error of the result. */
export function decompress(source: Readable, compression: Compression): AsyncIterable<Buffer> {
  if (compression === 'none') {
    return source;
  }
  const options = { chunkSize: CHUNK_BYTES };
  const [input, output] =
    compression === 'gzip'
      ? [source, createGunzip(options)]
      : [Readable.from(splitFrames(source), { highWaterMark: 1 }), createZstdDecompress(options)];
  return pipeline(input, output, () => undefined);
}

/** The Node.js decompressor silently drops any data that follows the end of a frame in the same write. */
async function* splitFrames(source: AsyncIterable<Buffer>): AsyncGenerator<Uint8Array> {
  const splitter = new ZstdFrameSplitter();
  for await (const chunk of source) {
    yield* splitter.push(chunk);
  }
  splitter.finish();
}

/** Reads at least `sizeBytes` ahead, unless the source is shorter. `chunks` yields all content, including `head`. */
export async function peek(
  source: AsyncIterator<Buffer>,
  sizeBytes: number,
): Promise<{ readonly head: Buffer; readonly chunks: AsyncGenerator<Buffer> }> {
  let head = Buffer.alloc(0);
  while (head.length < sizeBytes) {
    const next = await source.next();
    if (next.done === true) {
      break;
    }
    head = Buffer.concat([head, next.value]);
  }
  return { head, chunks: prepend(head, source) };
}

async function* prepend(head: Buffer, rest: AsyncIterator<Buffer>): AsyncGenerator<Buffer> {
  yield head;
  yield* { [Symbol.asyncIterator]: () => rest };
}
