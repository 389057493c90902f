import type { TreeRecord } from '@skep/wire';
import { encodeTreeDataHeader, encodeTreeRecord } from '@skep/wire/tree-codec';

/**
 * The size of the chunks that pass between threads: 512 KiB of data and its record headers. From 1 MiB on, malloc
 * would map new pages for each.
 */
export const THREAD_CHUNK_BYTES = 512 * 1024 + 4096;

/** Packs encoded records into chunks. Each chunk has its own buffer, so it can be moved to another thread. */
export class RecordOutput {
  /** Completed chunks, which the consumer removes. */
  readonly chunks: Uint8Array<ArrayBuffer>[] = [];
  #buffer = Buffer.allocUnsafeSlow(0);
  #length = 0;

  add(record: TreeRecord): void {
    if (record.type === 'data') {
      const header = encodeTreeDataHeader(record.offset, record.bytes.length);
      this.#reserve(header.length + record.bytes.length);
      this.#append(header);
      this.#append(record.bytes);
    } else {
      const bytes = encodeTreeRecord(record);
      this.#reserve(bytes.length);
      this.#append(bytes);
    }
  }

  /** Completes the current chunk. */
  flush(): void {
    if (this.#length > 0) {
      this.chunks.push(this.#buffer.subarray(0, this.#length));
      this.#buffer = Buffer.allocUnsafeSlow(0);
      this.#length = 0;
    }
  }

  #reserve(count: number): void {
    if (this.#length + count > this.#buffer.length) {
      this.flush();
      this.#buffer = Buffer.allocUnsafeSlow(Math.max(count, THREAD_CHUNK_BYTES));
    }
  }

  #append(bytes: Uint8Array): void {
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
  }
}
