import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync, writeSync } from 'node:fs';
import { crc32 } from 'node:zlib';

import { isErrno } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel/errors';

/*
 * A catalog describes a tree as it was last sent or scanned. It is read and written sequentially.
 *
 *   header  magic (8), digest (32), origin (32), CRC-32 of the items (4)
 *   item    kind (1), lengths of path (2), signature (1) and entry (4), then these three
 *   tags    after each item of kind `file`: block index (6) and tag (16) of each non-zero block, then END_OF_TAGS (6)
 *
 * Items are in depth-first order with sorted names. The digest covers entries and tags.
 */

const MAGIC = 'SKEPCAT1';
const HEADER_BYTES = 76;
const ITEM_HEADER_BYTES = 8;
const INDEX_BYTES = 6;
const TAG_BYTES = 16;
const END_OF_TAGS = 2 ** 48 - 1;
const BUFFER_BYTES = 256 * 1024;
const ENTRY_BYTES_MAX = 4 * 1024 * 1024;
const KINDS = ['file', 'directory', 'other'] as const;

/** The digest of a missing catalog. */
export const EMPTY_DIGEST = createHash('sha256').digest('hex');

export interface CatalogItem {
  /** Further names of a hard-linked file are `other`. */
  readonly kind: (typeof KINDS)[number];
  readonly path: string;
  /** The stat signature, or empty if the file must be read again. */
  readonly signature: string;
  /** The encoded `TreeEntry`. */
  readonly entry: Uint8Array;
}

function corruptError(): SwarmError {
  return new SwarmError('data_loss', 'the catalog of the volume copy is corrupt');
}

/** Returns the header of an intact catalog. Catalogs are not synced to disk, so a crash can leave a partial one. */
function readHeader(fd: number, buffer: Buffer): Buffer | undefined {
  const header = Buffer.alloc(HEADER_BYTES);
  if (readSync(fd, header, 0, HEADER_BYTES, 0) < HEADER_BYTES || header.toString('latin1', 0, 8) !== MAGIC) {
    return undefined;
  }
  let checksum = 0;
  for (let position = HEADER_BYTES; ;) {
    const count = readSync(fd, buffer, 0, buffer.length, position);
    if (count === 0) {
      return checksum === header.readUInt32LE(72) ? header : undefined;
    }
    checksum = crc32(buffer.subarray(0, count), checksum);
    position += count;
  }
}

/** A cursor over a catalog. A missing or damaged file reads as empty, which causes a full copy. */
export class CatalogReader {
  readonly digest: string = EMPTY_DIGEST;
  /** Identifies the boot, directory and key for which the signatures are valid. */
  readonly origin: string = '';
  /** The current item; undefined at the end. */
  item: CatalogItem | undefined;
  /** The index of the current block of the item; Infinity after the last. */
  blockIndex = Infinity;
  readonly #fd: number = -1;
  #buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  #start = 0;
  #end = 0;
  #position = HEADER_BYTES;

  constructor(path: string) {
    try {
      this.#fd = openSync(path, 'r');
      const header = readHeader(this.#fd, this.#buffer);
      if (header !== undefined) {
        this.digest = header.toString('hex', 8, 40);
        this.origin = header.toString('hex', 40, 72);
        this.nextItem();
      }
    } catch (error: unknown) {
      this.close();
      if (!isErrno(error, 'ENOENT')) {
        throw error;
      }
    }
  }

  /** The tag of the current block. */
  get tag(): Uint8Array {
    return this.#buffer.subarray(this.#start - TAG_BYTES, this.#start);
  }

  nextBlock(): void {
    const index = this.#read(INDEX_BYTES);
    this.blockIndex = this.#buffer.readUIntLE(index, INDEX_BYTES);
    if (this.blockIndex === END_OF_TAGS) {
      this.blockIndex = Infinity;
    } else {
      this.#read(TAG_BYTES);
    }
  }

  /** Skips the remaining blocks of the current item and moves to the next one. */
  nextItem(): void {
    while (this.blockIndex !== Infinity) {
      this.nextBlock();
    }
    if (!this.#fill(1)) {
      this.item = undefined;
      return;
    }
    const header = this.#read(ITEM_HEADER_BYTES);
    const kind = KINDS[this.#buffer.readUInt8(header)];
    const pathBytes = this.#buffer.readUInt16LE(header + 1);
    const signatureBytes = this.#buffer.readUInt8(header + 3);
    const entryBytes = this.#buffer.readUInt32LE(header + 4);
    if (kind === undefined || entryBytes > ENTRY_BYTES_MAX) {
      throw corruptError();
    }
    const path = this.#read(pathBytes + signatureBytes + entryBytes);
    const signature = path + pathBytes;
    const entry = signature + signatureBytes;
    this.item = {
      kind,
      path: this.#buffer.toString('latin1', path, signature),
      signature: this.#buffer.toString('latin1', signature, entry),
      entry: new Uint8Array(this.#buffer.buffer, entry, entryBytes),
    };
    if (kind === 'file') {
      this.nextBlock();
    }
  }

  close(): void {
    if (this.#fd >= 0) {
      closeSync(this.#fd);
    }
  }

  /** Consumes bytes and returns their offset in the buffer. */
  #read(count: number): number {
    if (!this.#fill(count)) {
      throw corruptError();
    }
    this.#start += count;
    return this.#start - count;
  }

  #fill(count: number): boolean {
    if (this.#end - this.#start < count) {
      // A new buffer keeps the views of the old one valid.
      const buffer = Buffer.allocUnsafeSlow(Math.max(count, BUFFER_BYTES));
      const buffered = this.#buffer.copy(buffer, 0, this.#start, this.#end);
      const added = readSync(this.#fd, buffer, buffered, buffer.length - buffered, this.#position);
      this.#buffer = buffer;
      this.#start = 0;
      this.#end = buffered + added;
      this.#position += added;
    }
    return this.#end - this.#start >= count;
  }
}

/** Writes all of `bytes` at an offset. */
export function writeAt(fd: number, bytes: Uint8Array, offset: number): void {
  for (let done = 0; done < bytes.length;) {
    done += writeSync(fd, bytes, done, bytes.length - done, offset + done);
  }
}

/** Collects small writes and passes them on in batches. */
class Batch {
  buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  #length = 0;
  readonly #consume: (bytes: Buffer) => void;

  constructor(consume: (bytes: Buffer) => void) {
    this.#consume = consume;
  }

  /** Returns the offset in `buffer` at which the caller must write `count` bytes. */
  reserve(count: number): number {
    if (this.#length + count > this.buffer.length) {
      this.flush();
      if (count > this.buffer.length) {
        this.buffer = Buffer.allocUnsafeSlow(count);
      }
    }
    this.#length += count;
    return this.#length - count;
  }

  flush(): void {
    this.#consume(this.buffer.subarray(0, this.#length));
    this.#length = 0;
  }
}

/** Writes a catalog and computes its digest. */
export class CatalogWriter {
  readonly #fd: number;
  readonly #hash = createHash('sha256');
  readonly #hashed = new Batch((bytes) => this.#hash.update(bytes));
  readonly #stored = new Batch((bytes) => {
    writeAt(this.#fd, bytes, this.#position);
    this.#position += bytes.length;
    this.#checksum = crc32(bytes, this.#checksum);
  });
  #position = HEADER_BYTES;
  #checksum = 0;
  #isInFile = false;

  constructor(path: string) {
    this.#fd = openSync(path, 'w', 0o600);
  }

  addItem({ kind, path, signature, entry }: CatalogItem): void {
    this.#endTags();
    this.#isInFile = kind === 'file';
    const start = this.#stored.reserve(ITEM_HEADER_BYTES + path.length + signature.length + entry.length);
    const { buffer } = this.#stored;
    buffer[start] = KINDS.indexOf(kind);
    buffer.writeUInt16LE(path.length, start + 1);
    buffer[start + 3] = signature.length;
    let offset = buffer.writeUInt32LE(entry.length, start + 4);
    offset += buffer.write(path, offset, 'latin1');
    offset += buffer.write(signature, offset, 'latin1');
    buffer.set(entry, offset);
    const hashed = this.#hashed.reserve(entry.length);
    this.#hashed.buffer.set(entry, hashed);
  }

  addBlock(index: number, tag?: Uint8Array): void {
    for (const batch of [this.#stored, this.#hashed]) {
      const offset = batch.reserve(INDEX_BYTES + (tag?.length ?? 0));
      batch.buffer.writeUIntLE(index, offset, INDEX_BYTES);
      if (tag !== undefined) {
        batch.buffer.set(tag, offset + INDEX_BYTES);
      }
    }
  }

  /** Adds the remaining blocks of the current item of `source`. */
  copyBlocks(source: CatalogReader): void {
    while (source.blockIndex !== Infinity) {
      this.addBlock(source.blockIndex, source.tag);
      source.nextBlock();
    }
  }

  /** Completes the file and returns the digest. */
  finish(origin: string): string {
    this.#endTags();
    this.#stored.flush();
    this.#hashed.flush();
    const digest = this.#hash.digest('hex');
    const header = Buffer.alloc(HEADER_BYTES);
    header.write(MAGIC, 'latin1');
    header.write(digest, 8, 'hex');
    header.write(origin, 40, 'hex');
    header.writeUInt32LE(this.#checksum, 72);
    writeAt(this.#fd, header, 0);
    return digest;
  }

  close(): void {
    closeSync(this.#fd);
  }

  #endTags(): void {
    if (this.#isInFile) {
      this.addBlock(END_OF_TAGS);
    }
  }
}
