import type { Hash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';

/** The chunk size of a Node.js file write. */
const BLOCK_BYTES = 512 * 1024;

/**
 * Double-buffered writer that appends to a file and updates its hash. It coalesces small chunks, because each write is
 * a round trip to the thread pool.
 */
export class BlockWriter {
  readonly #file: FileHandle;
  readonly #hash: Hash;
  readonly #onWritten: (bytes: number) => void;
  #block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  #spare = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  #filledBytes = 0;
  #writing: Promise<void> = Promise.resolve();

  /** `onWritten` receives the size of each block once it is in the file. */
  constructor(file: FileHandle, hash: Hash, onWritten: (bytes: number) => void = () => undefined) {
    this.#onWritten = onWritten;
    this.#file = file;
    this.#hash = hash;
  }

  /** The caller may reuse `chunk` afterwards. @throws the file system error of this or an earlier write. */
  async write(chunk: Uint8Array): Promise<void> {
    let offset = 0;
    while (offset < chunk.length) {
      const part = chunk.subarray(offset, offset + BLOCK_BYTES - this.#filledBytes);
      this.#block.set(part, this.#filledBytes);
      this.#filledBytes += part.length;
      offset += part.length;
      if (this.#filledBytes === BLOCK_BYTES) {
        await this.#flush();
      }
    }
  }

  /** Flushes the buffered data. Call it after a source error too, so that the transfer can resume. */
  async end(): Promise<void> {
    await this.#flush();
    await this.#writing;
  }

  async #flush(): Promise<void> {
    await this.#writing;
    const full = this.#block.subarray(0, this.#filledBytes);
    [this.#block, this.#spare] = [this.#spare, this.#block];
    this.#filledBytes = 0;
    this.#hash.update(full);
    this.#writing = this.#file.appendFile(full).then(() => this.#onWritten(full.length));
    // The next `write` or `end` reports the error.
    this.#writing.catch(() => undefined);
  }
}
