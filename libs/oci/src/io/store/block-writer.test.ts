import { createHash, randomBytes } from 'node:crypto';
import { mkdtemp, open, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BlockWriter } from './block-writer.ts';

test('writes and hashes chunks of any size from a reused buffer', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'skep-blocks-'));
  const path = join(directory, 'blob');
  const file = await open(path, 'a');
  try {
    const hash = createHash('sha256');
    const writer = new BlockWriter(file, hash);
    const chunks = [1, 16_384, 3_000_000, 0, 512 * 1024, 70_000].map((size) => randomBytes(size));
    const buffer = Buffer.alloc(3_000_000);
    for (const chunk of chunks) {
      chunk.copy(buffer);
      await writer.write(buffer.subarray(0, chunk.length));
    }
    await writer.end();
    const expected = Buffer.concat(chunks);
    expect((await readFile(path)).equals(expected)).toBe(true);
    expect(hash.digest('hex')).toBe(createHash('sha256').update(expected).digest('hex'));
  } finally {
    await file.close();
    await rm(directory, { recursive: true });
  }
});
