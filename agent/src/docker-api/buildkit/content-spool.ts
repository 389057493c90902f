import { randomUUID } from 'node:crypto';
import { open, unlink, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';

import { SwarmError, formatBytes } from '@skep/kernel';

const MEMORY_BYTES_MAX = 8 * 1024 * 1024;
const FILE_BYTES_MAX = 256 * 1024 ** 3;
const READ_BYTES = 1024 * 1024;

/** Buffers the content of one file to measure its length. Large content overflows into an unlinked temporary file. */
export class ContentSpool {
  readonly #directory: string;
  readonly #chunks: Uint8Array[] = [];
  #file: FileHandle | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Reads all of `content` and returns its length. `onOverflow` receives the length so far. */
  async fill(
    path: string,
    content: AsyncIterable<Uint8Array>,
    onOverflow: (bytes: number) => void,
  ): Promise<number> {
    let sizeBytes = 0;
    let writtenBytes = 0;
    for await (const chunk of content) {
      this.#chunks.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes > FILE_BYTES_MAX) {
        const limit = formatBytes(FILE_BYTES_MAX);
        throw new SwarmError('too_large', `${path} is larger than ${limit}: add it to .dockerignore`);
      }
      if (sizeBytes - writtenBytes > MEMORY_BYTES_MAX) {
        writtenBytes += await this.#overflow();
        if (writtenBytes !== sizeBytes) {
          throw new SwarmError(
            'failed_precondition',
            `no space for ${path}: free disk space in ${this.#directory}`,
          );
        }
        onOverflow(sizeBytes);
      }
    }
    return sizeBytes;
  }

  async *read(): AsyncGenerator<Uint8Array, void, undefined> {
    if (this.#file !== undefined) {
      yield* this.#file.createReadStream({ start: 0, highWaterMark: READ_BYTES }) as AsyncIterable<Buffer>;
    }
    yield* this.#chunks;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }

  async #overflow(): Promise<number> {
    if (this.#file === undefined) {
      const path = join(this.#directory, `build-context-${randomUUID()}.tmp`);
      this.#file = await open(path, 'wx+', 0o600);
      await unlink(path);
    }
    return (await this.#file.writev(this.#chunks.splice(0))).bytesWritten;
  }
}
