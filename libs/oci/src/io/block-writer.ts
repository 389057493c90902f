import type { Hash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';

import { countPassed } from './passed-buffers.ts';

/** As much as Node writes in one go. */
const BLOCK_BYTES = 512 * 1024;

/**
 * Adds what comes in small pieces to a file and its hash, in large blocks: each write is a way to another thread and back.
 * While one block is written the next one fills.
 */
export class BlockWriter {
  readonly #file: FileHandle;
  readonly #hash: Hash;
  #block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  #other = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  #filledBytes = 0;
  #writing: Promise<void> = Promise.resolve();

  constructor(file: FileHandle, hash: Hash) {
    this.#file = file;
    this.#hash = hash;
  }

  /** @throws what the file system said, also of an earlier piece. The chunk may be used again afterwards. */
  async write(chunk: Uint8Array): Promise<void> {
    countPassed(chunk.length);
    let taken = 0;
    while (taken < chunk.length) {
      const part = chunk.subarray(taken, taken + BLOCK_BYTES - this.#filledBytes);
      this.#block.set(part, this.#filledBytes);
      this.#filledBytes += part.length;
      taken += part.length;
      if (this.#filledBytes === BLOCK_BYTES) {
        await this.#turn();
      }
    }
  }

  /** Resolves when everything is in the file; also after a failure of whoever gave the pieces, to go on from there. */
  async end(): Promise<void> {
    await this.#turn();
    await this.#writing;
  }

  async #turn(): Promise<void> {
    await this.#writing;
    const full = this.#block.subarray(0, this.#filledBytes);
    [this.#block, this.#other] = [this.#other, this.#block];
    this.#filledBytes = 0;
    this.#hash.update(full);
    this.#writing = this.#file.appendFile(full);
    // Whoever gives the next piece, or ends, is told.
    this.#writing.catch(() => undefined);
  }
}
