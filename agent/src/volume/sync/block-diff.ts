import { createCipheriv, type KeyObject } from 'node:crypto';
import { readSync } from 'node:fs';

import type { TreeEntry, TreeRecord } from '@skep/wire';

import { seekData } from '../../engine/volume/disk/syscalls.ts';
import type { CatalogReader, CatalogWriter } from './catalog.ts';

/** Changes are detected in blocks of this size, a multiple of `CHUNK_BYTES`. */
const BLOCK_BYTES = 64 * 1024;
/** Small enough to stay in the CPU cache between the read and the tag. */
const READ_BYTES = 4 * BLOCK_BYTES;
const ZEROS = Buffer.alloc(BLOCK_BYTES);
const NONCE = Buffer.alloc(12);

/** Whether all of at most 64 KiB are zero. */
export function isZero(bytes: Uint8Array): boolean {
  return bytes[0] === 0 && ZEROS.compare(bytes, 0, bytes.length, 0, bytes.length) === 0;
}

interface FileDiff {
  readonly fd: number;
  readonly entry: TreeEntry;
  /** Another process may be writing to the file. */
  readonly isShared: boolean;
  /** Positioned at the first block of the previous version of the file, if there is one. */
  readonly base: CatalogReader | undefined;
  /** Receives the tags of the blocks as they were read. */
  readonly catalog: CatalogWriter | undefined;
  /** Receives `data` and `hole` records. Their bytes are valid only during the call. */
  readonly emit: (record: TreeRecord) => void;
}

/**
 * AES-128-GMAC with a zero nonce, a keyed hash that is several times faster than SHA-256. It is safe because whoever writes
 * the files sees neither the key nor a tag, and so cannot construct a collision.
 */
export function tagOf(block: Uint8Array, key: KeyObject): Buffer {
  const cipher = createCipheriv('aes-128-gcm', key, NONCE).setAAD(block);
  cipher.final();
  return cipher.getAuthTag();
}

/** Finds the blocks of a file whose tags differ from a catalog. */
export class BlockDiffer {
  readonly #key: KeyObject;
  readonly #buffer = new Uint8Array(READ_BYTES);

  constructor(key: KeyObject) {
    this.#key = key;
  }

  /** Reads exactly `entry.size` bytes, with zeros for those that were truncated meanwhile. Yields after each read. */
  *diff(file: FileDiff): Generator<void> {
    const { size, isSparse } = file.entry;
    let offset = 0;
    while (offset < size) {
      if ((offset === 0 && file.isShared) || isSparse) {
        offset = Math.floor(seekData(file.fd, offset) / BLOCK_BYTES) * BLOCK_BYTES;
      }
      if (offset < size) {
        this.#compare(file, offset, this.#read(file.fd, offset, Math.min(READ_BYTES, size - offset)));
        offset += READ_BYTES;
        yield;
      }
    }
    emitHoles(file, Math.ceil(size / BLOCK_BYTES));
  }

  #read(fd: number, offset: number, length: number): Uint8Array {
    for (let done = 0; done < length;) {
      const count = readSync(fd, this.#buffer, done, length - done, offset + done);
      if (count === 0) {
        this.#buffer.fill(0, done, length);
        break;
      }
      done += count;
    }
    return this.#buffer.subarray(0, length);
  }

  #compare(file: FileDiff, offset: number, bytes: Uint8Array): void {
    let changedFrom = 0;
    const emitChanged = (end: number): void => {
      if (end > changedFrom) {
        file.emit({ type: 'data', offset: offset + changedFrom, bytes: bytes.subarray(changedFrom, end) });
      }
    };
    for (let start = 0; start < bytes.length; start += BLOCK_BYTES) {
      if (
        !this.#needsData(file, (offset + start) / BLOCK_BYTES, bytes.subarray(start, start + BLOCK_BYTES))
      ) {
        emitChanged(start);
        changedFrom = start + BLOCK_BYTES;
      }
    }
    emitChanged(bytes.length);
  }

  #needsData(file: FileDiff, index: number, block: Uint8Array): boolean {
    if (isZero(block)) {
      return false;
    }
    const tag = tagOf(block, this.#key);
    file.catalog?.addBlock(index, tag);
    emitHoles(file, index);
    if (file.base?.blockIndex !== index) {
      return true;
    }
    const isChanged = !tag.equals(file.base.tag);
    file.base.nextBlock();
    return isChanged;
  }
}

/** Emits holes for the unvisited blocks of the base before `endIndex`: they had data, and are zero now. */
function emitHoles({ base, entry, emit }: FileDiff, endIndex: number): void {
  while (base !== undefined && base.blockIndex < endIndex) {
    const offset = base.blockIndex * BLOCK_BYTES;
    let next = base.blockIndex;
    while (base.blockIndex === next && next < endIndex) {
      base.nextBlock();
      next += 1;
    }
    emit({ type: 'hole', offset, length: Math.min(next * BLOCK_BYTES, entry.size) - offset });
  }
}
