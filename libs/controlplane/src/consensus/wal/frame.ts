import { SwarmError } from '@skep/kernel';

import { crc32c } from './crc32c.ts';
import type { DataKeys, Allocator } from './data-key.ts';

/**
 * The frame format of WAL segments and snapshots (little endian):
 *
 *   0  magic    4  bytes "SKF1"
 *   4  length   u32, of the encrypted payload
 *   8  sequence u64, one more than the frame before
 *  16  keyId    u32, the data key that encrypted it
 *  20  crc      u32, CRC-32C of bytes 4 to 20 and the payload
 *  24  payload  AES-256-GCM ciphertext, with the file kind and the sequence as AAD
 *
 * The checksum distinguishes corruption from a wrong key, the sequence detects gaps, and the AAD prevents reordering.
 */
export const FRAME_HEADER_BYTES = 24;
const MAGIC = Buffer.from('SKF1');
const EMPTY_HEADER = Buffer.alloc(FRAME_HEADER_BYTES);

/** The maximum payload length that a reader accepts. */
const PAYLOAD_BYTES_MAX = 512 * 1024 * 1024;

/** Encrypts and decrypts frame payloads: {@link DataKeys}, or a fake. */
export type Sealer = Pick<DataKeys, 'currentKeyId' | 'seal' | 'open'>;

export type FrameFile = 'wal' | 'snapshot';

function label(file: FrameFile, sequence: number): Buffer {
  return Buffer.from(`${file}:${String(sequence)}`);
}

export interface FramePosition {
  readonly file: FrameFile;
  readonly sequence: number;
  readonly allocate?: Allocator;
}

/** Encrypts `plain` and prepends the frame header. */
export function encodeFrame(keys: Sealer, position: FramePosition, plain: Uint8Array): Buffer {
  const { file, sequence, allocate } = position;
  const frame = keys.seal(plain, label(file, sequence), EMPTY_HEADER, allocate);
  MAGIC.copy(frame, 0);
  frame.writeUInt32LE(frame.length - FRAME_HEADER_BYTES, 4);
  frame.writeBigUInt64LE(BigInt(sequence), 8);
  frame.writeUInt32LE(keys.currentKeyId, 16);
  frame.writeUInt32LE(checksum(frame), 20);
  return frame;
}

function checksum(frame: Buffer): number {
  return crc32c(frame.subarray(FRAME_HEADER_BYTES), crc32c(frame.subarray(4, 20)));
}

/** A frame with a verified checksum. */
export interface FoundFrame {
  readonly sequence: number;
  readonly keyId: number;
  readonly payload: Buffer;
  readonly endOffset: number;
}

/** Returns the frame at `offset`, or undefined if it is missing or corrupt. */
export function frameAt(file: Buffer, offset: number): FoundFrame | undefined {
  if (offset + FRAME_HEADER_BYTES > file.length || MAGIC.compare(file, offset, offset + 4) !== 0) {
    return undefined;
  }
  const length = file.readUInt32LE(offset + 4);
  const endOffset = offset + FRAME_HEADER_BYTES + length;
  if (length > PAYLOAD_BYTES_MAX || endOffset > file.length) {
    return undefined;
  }
  const frame = file.subarray(offset, endOffset);
  if (checksum(frame) !== frame.readUInt32LE(20)) {
    return undefined;
  }
  return {
    sequence: Number(frame.readBigUInt64LE(8)),
    keyId: frame.readUInt32LE(16),
    payload: frame.subarray(FRAME_HEADER_BYTES),
    endOffset,
  };
}

/**
 * Re-encrypts the leading frames of `file` with the current key. Offsets are preserved, because the ciphertext size
 * does not depend on the key. Returns undefined if all frames already use that key.
 */
export function reencryptFrames(keys: DataKeys, kind: FrameFile, file: Buffer): Buffer | undefined {
  let reencrypted: Buffer | undefined;
  let offset = 0;
  for (let frame = frameAt(file, offset); frame !== undefined; frame = frameAt(file, offset)) {
    if (frame.keyId !== keys.currentKeyId) {
      reencrypted ??= Buffer.from(file);
      const position = { file: kind, sequence: frame.sequence };
      encodeFrame(keys, position, openFrame(keys, kind, frame)).copy(reencrypted, offset);
    }
    offset = frame.endOffset;
  }
  return reencrypted;
}

/** Returns the first intact frame at or after `offset`. */
export function findFrame(file: Buffer, offset: number): { offset: number; frame: FoundFrame } | undefined {
  for (let at = file.indexOf(MAGIC, offset); at >= 0; at = file.indexOf(MAGIC, at + 1)) {
    const frame = frameAt(file, at);
    if (frame !== undefined) {
      return { offset: at, frame };
    }
  }
  return undefined;
}

/** @throws SwarmError `data_loss` if the frame was encrypted with another key or for another position. */
export function openFrame(keys: Sealer, file: FrameFile, frame: FoundFrame): Buffer {
  try {
    return keys.open(frame.keyId, frame.payload, label(file, frame.sequence));
  } catch (error) {
    throw new SwarmError(
      'data_loss',
      `record ${String(frame.sequence)} is intact but cannot be decrypted; check that data-key.json belongs to this manager`,
      { cause: error },
    );
  }
}
