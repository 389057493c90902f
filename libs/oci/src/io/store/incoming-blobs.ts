import { EventEmitter, once } from 'node:events';
import { open, type FileHandle } from 'node:fs/promises';

import { isErrno } from '@skep/io/fs';
import { SwarmError } from '@skep/kernel';

import type { Digest } from '../../core/digest.ts';

/** One attempt to download a blob, which other nodes can read while it arrives. Its content is not verified yet. */
export class IncomingBlob {
  readonly sizeBytes: number;
  readonly #paths: BlobPaths;
  #writtenBytes = 0;
  #hasEnded = false;
  #changed: PromiseWithResolvers<void> = Promise.withResolvers();

  constructor(sizeBytes: number, paths: BlobPaths) {
    this.sizeBytes = sizeBytes;
    this.#paths = paths;
  }

  async open(): Promise<FileHandle> {
    try {
      return await open(this.#paths.partial);
    } catch (error: unknown) {
      if (!isErrno(error, 'ENOENT')) {
        throw error;
      }
      return open(this.#paths.complete);
    }
  }

  /**
   * Waits until the file is longer than `offset`, and returns its length.
   * @throws SwarmError `unavailable` if the download ends first.
   */
  async lengthBeyond(offset: number): Promise<number> {
    while (this.#writtenBytes <= offset) {
      if (this.#hasEnded) {
        throw new SwarmError('unavailable', 'the download of the blob was interrupted');
      }
      await this.#changed.promise;
    }
    return this.#writtenBytes;
  }

  /** Records that the file has grown by `bytes`. */
  onWritten(bytes: number): void {
    this.#writtenBytes += bytes;
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  onEnded(): void {
    this.#hasEnded = true;
    this.#changed.resolve();
  }
}

interface BlobPaths {
  readonly partial: string;
  /** Where the file is moved after its verification. */
  readonly complete: string;
}

/**
 * The downloads whose source has responded. A download is listed only after that of its source, so nodes that read
 * from each other cannot form a cycle.
 */
export class IncomingBlobs {
  readonly #blobs = new Map<Digest, IncomingBlob>();
  readonly #added = new EventEmitter<Record<Digest, [IncomingBlob]>>().setMaxListeners(0);

  add(digest: Digest, blob: IncomingBlob): void {
    this.#blobs.set(digest, blob);
    this.#added.emit(digest, blob);
  }

  end(digest: Digest): void {
    this.#blobs.get(digest)?.onEnded();
    this.#blobs.delete(digest);
  }

  /** Waits up to `waitMs` for the download to start. */
  async find(digest: Digest, waitMs = 0): Promise<IncomingBlob | undefined> {
    const blob = this.#blobs.get(digest);
    if (blob !== undefined || waitMs === 0) {
      return blob;
    }
    return once(this.#added, digest, { signal: AbortSignal.timeout(waitMs) }).then(
      ([added]) => added as IncomingBlob,
      () => undefined,
    );
  }
}
