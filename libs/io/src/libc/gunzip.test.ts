import { gunzipSync, gzipSync } from 'node:zlib';

import fc from 'fast-check';
import { expect, test } from 'vitest';

import { errnoOf } from '../fs.ts';
import { gunzip } from './gunzip.ts';

function* throughOneBuffer(bytes: Buffer, chunkBytes: number): Generator<Buffer> {
  const buffer = Buffer.alloc(chunkBytes);
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    yield buffer.subarray(0, bytes.copy(buffer, 0, at));
  }
}

async function read(bytes: Buffer, chunkBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of gunzip(throughOneBuffer(bytes, chunkBytes))) {
    chunks.push(Buffer.from(chunk));
  }
  return Buffer.concat(chunks);
}

/** Returns the content, or the error code. */
async function outcomeOf(decompress: () => Buffer | Promise<Buffer>): Promise<string> {
  try {
    return (await decompress()).toString('latin1');
  } catch (error: unknown) {
    return errnoOf(error);
  }
}

test('agrees with node:zlib on several members, padding, garbage, corruption and truncation', async () => {
  const content = fc.oneof(
    fc.uint8Array({ maxLength: 300 }),
    fc.constantFrom(262_143, 262_144, 262_145, 524_288).map((size) => Buffer.alloc(size, 7)),
  );
  const archive = fc.record({
    members: fc.array(content, { minLength: 1, maxLength: 3 }),
    tail: fc.constantFrom('', '\0\0\0', '\0garbage', 'garbage'),
    damage: fc.constantFrom('none', 'none', 'flip', 'cut'),
    position: fc.nat(),
    chunkBytes: fc.constantFrom(1, 7, 100, 4096),
  });
  await fc.assert(
    fc.asyncProperty(archive, async ({ members, tail, damage, position, chunkBytes }) => {
      const intact = Buffer.concat([...members.map((member) => gzipSync(member)), Buffer.from(tail)]);
      const at = position % intact.length;
      const bytes = damage === 'cut' ? intact.subarray(0, at + 1) : intact;
      if (damage === 'flip') {
        bytes.writeUInt8(bytes.readUInt8(at) ^ 0x10, at);
      }
      const actual = await outcomeOf(() => read(bytes, chunkBytes));
      expect(actual === (await outcomeOf(() => gunzipSync(bytes)))).toBe(true);
    }),
    { numRuns: 80, seed: 7 },
  );
});

test('uses one output buffer for content of any size', async () => {
  for (const sizeBytes of [1_000_000, 4_000_000]) {
    const buffers = new Set<ArrayBufferLike>();
    for await (const chunk of gunzip([gzipSync(Buffer.alloc(sizeBytes))])) {
      buffers.add(chunk.buffer);
    }
    expect(buffers.size).toBe(1);
  }
});
