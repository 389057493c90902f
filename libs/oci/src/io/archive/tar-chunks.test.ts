import { setTimeout } from 'node:timers/promises';
import { gunzipSync, gzipSync } from 'node:zlib';

import { errnoOf } from '@skep/io/fs';
import fc from 'fast-check';
import { expect, test } from 'vitest';

import { uncompressedChunks } from './tar-chunks.ts';

async function* throughOneBuffer(bytes: Buffer, chunkBytes: number): AsyncGenerator<Buffer> {
  const buffer = Buffer.alloc(chunkBytes);
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    yield await Promise.resolve(buffer.subarray(0, bytes.copy(buffer, 0, at)));
  }
}

async function read(source: AsyncGenerator<Buffer>): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of uncompressedChunks(source)) {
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

test('reads gzip with several members, padding, garbage, corruption and truncation from a reused buffer', async () => {
  const content = fc.oneof(
    fc.uint8Array({ maxLength: 300 }),
    fc.constantFrom(1_048_575, 1_048_576, 1_048_577).map((size) => Buffer.alloc(size, 7)),
  );
  const archive = fc.record({
    members: fc.array(content, { minLength: 1, maxLength: 3 }),
    tail: fc.constantFrom('', '\0\0\0', '\0garbage', 'garbage'),
    damage: fc.constantFrom('none', 'none', 'flip', 'cut'),
    position: fc.nat(),
    chunkBytes: fc.constantFrom(7, 100, 4096),
  });
  await fc.assert(
    fc.asyncProperty(archive, async ({ members, tail, damage, position, chunkBytes }) => {
      const intact = Buffer.concat([...members.map((member) => gzipSync(member)), Buffer.from(tail)]);
      // The first bytes identify the compression.
      const at = 4 + (position % (intact.length - 4));
      const bytes = damage === 'cut' ? intact.subarray(0, at + 1) : intact;
      if (damage === 'flip') {
        bytes.writeUInt8(bytes.readUInt8(at) ^ 0x10, at);
      }
      const actual = await outcomeOf(() => read(throughOneBuffer(bytes, chunkBytes)));
      expect(actual === (await outcomeOf(() => gunzipSync(bytes)))).toBe(true);
    }),
    { numRuns: 40, seed: 7 },
  );
});

test('reports an error of the source', async () => {
  async function* failing(): AsyncGenerator<Buffer> {
    yield* throughOneBuffer(gzipSync('content').subarray(0, 12), 12);
    throw new Error('cancelled');
  }
  await expect(read(failing())).rejects.toThrow('cancelled');
});

test('stops reading the source when the reader stops', async () => {
  const member = gzipSync('content');
  let reads = 0;
  async function* endless(): AsyncGenerator<Buffer> {
    for (; ; reads += 1) {
      yield await setTimeout(1, member);
    }
  }
  const chunks = uncompressedChunks(endless());
  await chunks.next();
  await chunks.return(undefined);
  const before = reads;
  await setTimeout(50);
  expect(reads - before).toBeLessThanOrEqual(1);
});
