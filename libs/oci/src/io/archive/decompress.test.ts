import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { constants, gzipSync, zstdCompressSync } from 'node:zlib';

import fc from 'fast-check';
import { expect, test } from 'vitest';

import { detectCompression } from '../../core/media-types.ts';
import { decompress } from './decompress.ts';

function skippable(size: number, kind = 0): Buffer {
  const frame = Buffer.alloc(8 + size, 0x28);
  frame.writeUInt32LE(0x184d2a50 + kind, 0);
  frame.writeUInt32LE(size, 4);
  return frame;
}

function read(bytes: Buffer, chunkBytes = bytes.length): Promise<Buffer> {
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, index) =>
    bytes.subarray(index * chunkBytes, (index + 1) * chunkBytes),
  );
  return buffer(decompress(Readable.from(chunks), detectCompression(bytes)));
}

test('reads all frames of a zstd stream, also after a leading skippable frame', async () => {
  const frames = [
    skippable(5, 15),
    zstdCompressSync('one'),
    skippable(0),
    zstdCompressSync('two'),
    skippable(9),
  ];
  expect(String(await read(Buffer.concat(frames)))).toBe('onetwo');
});

test('decodes any frame options with any chunk boundaries', async () => {
  const content = fc.oneof(
    fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes)),
    fc.nat(400_000).map((size) => Buffer.alloc(size, 7)),
  );
  const frame = fc.record({
    content,
    checksum: fc.nat(1),
    hasSize: fc.nat(1),
    skipped: fc.option(fc.nat(20)),
  });
  await fc.assert(
    fc.asyncProperty(
      fc.array(frame, { minLength: 1, maxLength: 4 }),
      fc.integer({ min: 1, max: 400 }),
      async (frames, chunkBytes) => {
        const bytes = frames.flatMap(({ content, checksum, hasSize, skipped }) => [
          zstdCompressSync(content, {
            params: {
              [constants.ZSTD_c_checksumFlag]: checksum,
              [constants.ZSTD_c_contentSizeFlag]: hasSize,
            },
          }),
          ...(skipped === null ? [] : [skippable(skipped)]),
        ]);
        const expected = Buffer.concat(frames.map((each) => each.content));
        expect((await read(Buffer.concat(bytes), chunkBytes)).equals(expected)).toBe(true);
      },
    ),
    { numRuns: 40, seed: 31 },
  );
});

test('rejects a truncated frame and trailing garbage', async () => {
  const frame = zstdCompressSync('content');
  await expect(read(Buffer.concat([frame, frame.subarray(0, -1)]))).rejects.toThrow(
    'ends inside a zstd frame',
  );
  await expect(read(Buffer.concat([frame, Buffer.from('garbage')]))).rejects.toThrow('invalid zstd frame');
});

test('reads all members of a gzip stream', async () => {
  expect(String(await read(Buffer.concat([gzipSync('one'), gzipSync('two')])))).toBe('onetwo');
});
