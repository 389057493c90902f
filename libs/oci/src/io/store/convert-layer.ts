import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { PassThrough, pipeline, type Transform } from 'node:stream';
import { constants, createGzip, createZstdCompress } from 'node:zlib';

import { SwarmError } from '@skep/kernel';

import type { Digest } from '../../core/digest.ts';
import type { Compression } from '../../core/media-types.ts';
import { decompress } from '../archive/decompress.ts';
import type { ContentStore, PinBlob } from './content-store.ts';
import { compressionOf } from './store-image.ts';

const CHUNK_BYTES = 256 * 1024;

interface Conversion {
  readonly digest: Digest;
  readonly diffId: Digest;
  readonly compression: Compression;
  readonly level: number | undefined;
  readonly signal: AbortSignal | undefined;
}

/**
 * Stores a copy of a layer with another compression. The same layer and options give the same bytes.
 * @throws SwarmError `data_loss` if the content does not match `diffId`. A registry could not detect that damage.
 */
export async function convertLayer(
  content: ContentStore,
  conversion: Conversion,
  hold: PinBlob,
): Promise<{ readonly digest: Digest; readonly size: number }> {
  const output = pipeline(readVerified(content, conversion), createCompressor(conversion), () => undefined);
  try {
    return await content.ingestUnnamed(output, hold);
  } finally {
    output.destroy();
  }
}

async function* readVerified(
  content: ContentStore,
  { digest, diffId, signal }: Conversion,
): AsyncGenerator<Buffer> {
  const path = content.blobPath(digest);
  const compression = await compressionOf(path);
  const hash = createHash('sha256');
  for await (const chunk of decompress(createReadStream(path, { highWaterMark: CHUNK_BYTES }), compression)) {
    if (signal?.aborted === true) {
      throw new SwarmError('cancelled', 'the push was cancelled');
    }
    hash.update(chunk);
    yield chunk;
  }
  if (`sha256:${hash.digest('hex')}` !== diffId) {
    throw new SwarmError(
      'data_loss',
      `layer ${digest} is corrupt on disk; remove the image, then build or load it again`,
    );
  }
}

function createCompressor({ compression, level }: Conversion): Transform {
  switch (compression) {
    case 'none':
      return new PassThrough();
    case 'gzip':
      return createGzip({ chunkSize: CHUNK_BYTES, level: level ?? constants.Z_DEFAULT_COMPRESSION });
    case 'zstd':
      return createZstdCompress({
        chunkSize: CHUNK_BYTES,
        params: { [constants.ZSTD_c_compressionLevel]: level ?? constants.ZSTD_CLEVEL_DEFAULT },
      });
  }
}
