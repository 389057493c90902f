import { createHash } from 'node:crypto';

export const PACK_BYTES = 16 * 1024 * 1024;
/** Bounds the index of a pack of very small files. */
export const PACK_CHUNKS_MAX = 16_384;

const COUNT_BYTES = 4;
const LENGTH_BYTES = 4;
const HASH_BYTES = 32;
const INDEX_ENTRY_BYTES = LENGTH_BYTES + HASH_BYTES;

export interface Chunk {
  readonly sha256: Uint8Array;
  readonly bytes: Uint8Array;
}

export function hashChunk(bytes: Uint8Array): Buffer {
  return createHash('sha256').update(bytes).digest();
}

/** A pack is the number of chunks, the length and SHA-256 of each, and then their contents. */
export function encodePack(chunks: readonly Chunk[]): Buffer {
  const index = Buffer.alloc(COUNT_BYTES + chunks.length * INDEX_ENTRY_BYTES);
  let position = index.writeUInt32BE(chunks.length);
  for (const { sha256, bytes } of chunks) {
    index.writeUInt32BE(bytes.byteLength, position);
    index.set(sha256, position + LENGTH_BYTES);
    position += INDEX_ENTRY_BYTES;
  }
  return Buffer.concat([index, ...chunks.map(({ bytes }) => bytes)]);
}

/** The input was authenticated by its decryption. The chunks are views into it. */
export function decodePack(data: Uint8Array): Chunk[] {
  const view = new DataView(data.buffer, data.byteOffset, data.byteLength);
  const count = view.getUint32(0);
  let end = COUNT_BYTES + count * INDEX_ENTRY_BYTES;
  return Array.from({ length: count }, (_, number) => {
    const position = COUNT_BYTES + number * INDEX_ENTRY_BYTES;
    const start = end;
    end += view.getUint32(position);
    return {
      sha256: data.subarray(position + LENGTH_BYTES, position + INDEX_ENTRY_BYTES),
      bytes: data.subarray(start, end),
    };
  });
}
