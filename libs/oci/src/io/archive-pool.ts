import { PassThrough, type Readable } from 'node:stream';
import type {
  AdjustJob,
  ArchiveJob,
  ConfinedStat,
  ContentJob,
  FolderContent,
  ListJob,
  PackJob,
  ReplaceJob,
  ResolveOwnerJob,
  StatJob,
  UnpackJob,
  UnpackResult,
} from './archive-job.ts';
import { ConfinedPool, type JobHooks } from './confined-pool.ts';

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
      besideUrl: import.meta.url,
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

  /** A tar archive as a stream; it ends with an error when packing fails. Destroying it stops the work. */
  pack(job: PackJob): Readable {
    return this.#stream(job);
  }

  /** A file as a stream, by the same rules. */
  content(job: ContentJob): Readable {
    return this.#stream(job);
  }

  /** Writes a file. */
  async replace(job: ReplaceJob, input: Readable): Promise<void> {
    await this.#pool.run(job, { input });
  }

  /** What is in a folder. */
  async list(job: ListJob): Promise<FolderContent> {
    return (await this.#pool.run(job)) as FolderContent;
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

  /** Looks at paths below a root; undefined where there is nothing. */
  async stat(job: StatJob): Promise<readonly (ConfinedStat | undefined)[]> {
    return (await this.#pool.run(job)) as readonly (ConfinedStat | undefined)[];
  }

  /** Reads small files below a root; undefined where there is none. */
  async read(job: ResolveOwnerJob): Promise<readonly (Uint8Array | undefined)[]> {
    return (await this.#pool.run(job)) as readonly (Uint8Array | undefined)[];
  }

  /** Makes directories and sets their owner and mode. */
  async adjust(job: AdjustJob): Promise<void> {
    await this.#pool.run(job);
  }

  /** Ends the threads and rejects waiting jobs. */
  close(): Promise<void> {
    return this.#pool.close();
  }
}
