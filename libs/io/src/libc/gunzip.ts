import { assert } from '@skep/kernel';
import koffi from 'koffi';

/** Node.js exports its zlib for addons. */
const zlib = koffi.load(null);
const init = zlib.func('int inflateInit2_(void *stream, int windowBits, const char *version, int size)');
const inflate: (stream: Buffer, flush: number) => number = zlib.func('int inflate(void *stream, int flush)');
const reset = zlib.func('int inflateReset(void *stream)');
const end = zlib.func('int inflateEnd(void *stream)');

/** The size of `z_stream` on 64-bit Linux, which `inflateInit2_` verifies, and the offsets of its fields. */
const STREAM_BYTES = 112;
const NEXT_IN = 0;
const AVAIL_IN = 8;
const NEXT_OUT = 24;
const AVAIL_OUT = 32;

/** The largest window, with a gzip header and checksum. */
const GZIP_WINDOW_BITS = 15 + 16;
const Z_NO_FLUSH = 0;
const Z_OK = 0;
const Z_STREAM_END = 1;
const Z_MEM_ERROR = -4;
const Z_BUF_ERROR = -5;
const OUTPUT_BYTES = 256 * 1024;

/**
 * Decompresses gzip data on the calling thread. Each chunk is valid until the next one is requested, and `source` may
 * reuse its buffer too. `node:zlib` allocates each chunk and fills it in the thread pool, which costs more than the
 * decompression. Like `node:zlib`, it reads all members and ignores what follows a zero byte after a member.
 * @throws an error with the `code` of zlib if the data is corrupt or truncated.
 */
export async function* gunzip(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Buffer> {
  const stream = Buffer.alloc(STREAM_BYTES);
  const output = Buffer.allocUnsafeSlow(OUTPUT_BYTES);
  assert(init(stream, GZIP_WINDOW_BITS, '1', STREAM_BYTES) === Z_OK, 'cannot initialize zlib');
  try {
    let status = Z_OK;
    for await (const chunk of source) {
      let input = chunk;
      let isOutputPending = false;
      while (input.length > 0 || isOutputPending) {
        if (status === Z_STREAM_END && input[0] === 0) {
          return;
        }
        if (status === Z_STREAM_END) {
          reset(stream);
        }
        stream.writeBigUInt64LE(koffi.address(input), NEXT_IN);
        stream.writeUInt32LE(input.length, AVAIL_IN);
        stream.writeBigUInt64LE(koffi.address(output), NEXT_OUT);
        stream.writeUInt32LE(output.length, AVAIL_OUT);
        status = inflate(stream, Z_NO_FLUSH);
        if (status !== Z_OK && status !== Z_STREAM_END && status !== Z_BUF_ERROR) {
          throw zlibError(status === Z_MEM_ERROR ? 'Z_MEM_ERROR' : 'Z_DATA_ERROR');
        }
        input = input.subarray(input.length - stream.readUInt32LE(AVAIL_IN));
        const outputBytes = output.length - stream.readUInt32LE(AVAIL_OUT);
        isOutputPending = status === Z_OK && outputBytes === output.length;
        if (outputBytes > 0) {
          yield output.subarray(0, outputBytes);
        }
      }
    }
    if (status !== Z_STREAM_END) {
      throw zlibError('Z_BUF_ERROR');
    }
  } finally {
    end(stream);
  }
}

function zlibError(code: string): Error {
  return Object.assign(new Error(`invalid gzip data: ${code}`), { code });
}
