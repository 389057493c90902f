import { PassThrough, type Readable } from 'node:stream';
import { ConfinedPool, type JobHooks } from '../confined/confined-pool.ts';
import type {
  AdjustJob,
  ArchiveJob,
  ConfinedStat,
  ContentJob,
  DirectoryListing,
  ListJob,
  PackJob,
  ReplaceJob,
  ReadFilesJob,
  StatJob,
  UnpackJob,
  UnpackResult,
} from './archive-job.ts';

/** V8 heap of one worker: archives are streamed, so a small heap is enough. */
const WORKER_HEAP_MB = 96;

interface UnpackHooks extends Pick<JobHooks, 'input' | 'signal'> {
  readonly onProgress?: (archiveBytes: number) => void;
}

/** Runs {@link ArchiveJob}s in confined worker threads, at most `workersMax` at a time. */
export class ArchivePool {
  readonly #pool: ConfinedPool<ArchiveJob>;

  constructor(workersMax = 3) {
    this.#pool = new ConfinedPool({
      name: 'archive',
      module: 'archive-worker',
      baseUrl: import.meta.url,
      workersMax,
      heapMb: WORKER_HEAP_MB,
    });
  }

  /** Unpacks an archive from a file or from `input`. */
  async unpack(job: UnpackJob, hooks: UnpackHooks = {}): Promise<UnpackResult> {
    return (await this.#pool.run(job, {
      ...hooks,
      onProgress: (value) => hooks.onProgress?.(value as number),
    })) as UnpackResult;
  }

  /** Streams a tar archive. The stream fails if packing fails, and destroying it cancels the job. */
  pack(job: PackJob): Readable {
    return this.#stream(job);
  }

  /** Streams a file, like {@link pack}. */
  content(job: ContentJob): Readable {
    return this.#stream(job);
  }

  /** Replaces a file atomically. */
  async replace(job: ReplaceJob, input: Readable): Promise<void> {
    await this.#pool.run(job, { input });
  }

  async list(job: ListJob): Promise<DirectoryListing> {
    return (await this.#pool.run(job)) as DirectoryListing;
  }

  #stream(job: PackJob | ContentJob): Readable {
    const abort = new AbortController();
    const output = new PassThrough({ highWaterMark: 1024 * 1024 });
    output.on('close', () => {
      abort.abort();
    });
    this.#pool.run(job, { signal: abort.signal, output }).then(
      () => output.end(),
      (error: unknown) => output.destroy(error instanceof Error ? error : new Error(String(error))),
    );
    return output;
  }

  /** Returns the metadata of paths below a root, or undefined for each missing one. */
  async stat(job: StatJob): Promise<readonly (ConfinedStat | undefined)[]> {
    return (await this.#pool.run(job)) as readonly (ConfinedStat | undefined)[];
  }

  /** Reads small files below a root, or returns undefined for each missing one. */
  async read(job: ReadFilesJob): Promise<readonly (Uint8Array | undefined)[]> {
    return (await this.#pool.run(job)) as readonly (Uint8Array | undefined)[];
  }

  /** Creates directories and sets their owner and mode. */
  async adjust(job: AdjustJob): Promise<void> {
    await this.#pool.run(job);
  }

  /** Terminates the threads and rejects queued jobs. */
  close(): Promise<void> {
    return this.#pool.close();
  }
}
