import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';

import { afterEach, describe, expect, test, vi } from 'vitest';

import { buildTar } from '../../testing/image-builder.ts';
import { decompressArchive, hasArchiveHeader } from './decompress-archive.ts';

const TAR = Buffer.from(buildTar([{ path: 'BZh9', type: 'file', content: 'content' }]));

async function read(chunks: Iterable<Buffer>): Promise<Buffer> {
  return buffer(await decompressArchive(Readable.from(chunks)));
}

afterEach(() => {
  vi.unstubAllEnvs();
});

test('passes other formats through', async () => {
  for (const bytes of [TAR, gzipSync(TAR), Buffer.from('x'), Buffer.alloc(0)]) {
    expect(await read([bytes])).toEqual(bytes);
  }
  expect([TAR, gzipSync(TAR), Buffer.from('FROM scratch')].map(hasArchiveHeader)).toEqual([
    true,
    true,
    false,
  ]);
});

describe.each(['xz', 'bzip2'])('%s', (program) => {
  const compressed = execFileSync(program, ['-1c'], { input: TAR });

  test('decompresses input that arrives byte by byte', async () => {
    expect(hasArchiveHeader(compressed)).toBe(true);
    expect(await read([...compressed].map((byte) => Buffer.of(byte)))).toEqual(TAR);
  });

  test('decompresses concatenated streams', async () => {
    expect(await read([compressed, compressed])).toEqual(Buffer.concat([TAR, TAR]));
  });

  test('rejects truncated and corrupt input', async () => {
    for (const chunks of [[compressed.subarray(0, -4)], [compressed.subarray(0, 12), randomBytes(2 ** 21)]]) {
      await expect(read(chunks)).rejects.toThrow(`the ${program} archive cannot be decompressed`);
    }
  });

  test('reports an error of the input', async () => {
    const input = new Readable({ read: () => undefined });
    input.push(compressed.subarray(0, 20));
    const output = await decompressArchive(input);
    input.destroy(new Error('connection reset'));
    await expect(buffer(output)).rejects.toThrow('connection reset');
  });

  test('names the package of a missing program', async () => {
    vi.stubEnv('PATH', '/nonexistent');
    await expect(read([compressed])).rejects.toThrow(`install the package ${program}`);
  });
});
