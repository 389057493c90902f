import { finished, type Readable } from 'node:stream';

import { isSwarmError } from '@skep/kernel';
import { ConfinedPool, type JobHooks } from '@skep/oci/confined';

import { coalesceChunks, producedStream } from './streams.ts';
import type { ApplyProgress, CloneOptions, PassOptions, SyncJob } from './sync-job.ts';

/** A job holds its thread for a whole transfer, and a pass over frozen containers must not queue behind those. */
const WORKERS_MAX = 64;
/** A limit, not an allocation. Usage depends on the largest directory and the number of hard-linked files. */
const WORKER_HEAP_MB = 1024;

interface ApplyOptions {
  readonly root: string;
  readonly onProgress?: ((progress: ApplyProgress) => void) | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Copies directory trees incrementally, as streams of encoded tree records. A catalog file describes the tree that the
 * receiver has. Equal digests of `diff` on the source and `scan` on the target verify a copy.
 * The work runs in threads that are confined to the tree and start on demand.
 */
export class TreeSync {
  readonly #pool = new ConfinedPool<SyncJob>({
    name: 'volume stream',
    module: 'sync-worker',
    baseUrl: import.meta.url,
    workersMax: WORKERS_MAX,
    heapMb: WORKER_HEAP_MB,
  });
  readonly #closing = new AbortController();
  readonly #running = new Set<Promise<unknown>>();

  /**
   * Returns the records that turn the tree in the catalog (missing: empty) into `root` as it is now, up to `end` with
   * the digest. Replaces the catalog only when the pass is complete. Destroying the stream stops the pass.
   */
  diff({ root, catalogPath, key }: PassOptions): Readable {
    return this.#stream({ kind: 'diff', root, catalogPath, key });
  }

  /**
   * Like `diff`, for the last pass over a frozen tree. Large changed files are reflinked into `cloneDir` where the file
   * system supports it, and `readClones` returns their changes later. The catalog stays as it is; the digest is empty.
   */
  capture({ root, catalogPath, key, cloneDir }: PassOptions & CloneOptions): Readable {
    return this.#stream({ kind: 'capture', root, catalogPath, key, cloneDir });
  }

  /** Returns the records that `capture` deferred, and deletes the clones. */
  readClones({ cloneDir, key }: CloneOptions): Readable {
    return this.#stream({ kind: 'readClones', cloneDir, key });
  }

  /** Returns an `entry` record for each path, without contents, link targets and attributes. */
  list(root: string): Readable {
    return this.#stream({ kind: 'list', root });
  }

  /** Updates the catalog of a tree that has no other writers. Reads only the files that changed. */
  async scan({
    root,
    catalogPath,
    key,
    signal,
  }: PassOptions & Pick<ApplyOptions, 'signal'>): Promise<{ digest: string }> {
    return { digest: (await this.#run({ kind: 'scan', root, catalogPath, key }, { signal })) as string };
  }

  /**
   * Applies records below `root` and returns the digest in `end`. Rejects a stream without `end`, and destroys `input`
   * on failure. Does not sync the file system.
   */
  async apply({ root, onProgress, signal }: ApplyOptions, input: Readable): Promise<{ digest: string }> {
    const chunks = coalesceChunks().on('error', () => undefined);
    let inputError: unknown;
    finished(input, { writable: false }, (error) => {
      if (error) {
        inputError = error;
        chunks.destroy(error);
      }
    });
    try {
      const digest = await this.#run(
        { kind: 'apply', root },
        {
          input: input.pipe(chunks),
          transfersInput: true,
          onProgress: (progress) => onProgress?.(progress as ApplyProgress),
          signal,
        },
      );
      input.unpipe(chunks).resume();
      return { digest: digest as string };
    } catch (error: unknown) {
      input.destroy();
      // The sender's error is more specific than that of a truncated stream.
      throw isSwarmError(inputError) ? inputError : error;
    } finally {
      chunks.destroy();
    }
  }

  /**
   * Returns the digest in a catalog, or that of the empty base if the file is missing or damaged.
   * A catalog from `scan` on another node is a valid base for `diff`.
   */
  async catalogDigest(catalogPath: string): Promise<string> {
    return (await this.#run({ kind: 'catalogDigest', catalogPath })) as string;
  }

  /** Cancels running jobs and stops the threads. */
  async close(): Promise<void> {
    this.#closing.abort();
    await Promise.allSettled(this.#running);
    await this.#pool.close();
  }

  #stream(job: SyncJob): Readable {
    return producedStream((output, signal) => this.#run(job, { output, signal }));
  }

  async #run(job: SyncJob, hooks: JobHooks = {}): Promise<unknown> {
    const signal = AbortSignal.any([this.#closing.signal, ...(hooks.signal ? [hooks.signal] : [])]);
    const running = this.#pool.run(job, { ...hooks, signal });
    this.#running.add(running);
    try {
      return await running;
    } finally {
      this.#running.delete(running);
    }
  }
}
