import { availableParallelism } from 'node:os';

import { ConfinedPool } from '@skep/oci/confined';

import type { FileJobs } from './file-job.ts';

const WORKER_HEAP_MB = 512;

/** Runs the file operations of builds in threads that are confined by chroot. */
export class FilePool {
  readonly #sandbox: string;
  readonly #pool = new ConfinedPool<object>({
    name: 'build',
    module: 'build-worker',
    baseUrl: import.meta.url,
    workersMax: Math.max(2, Math.min(4, availableParallelism())),
    heapMb: WORKER_HEAP_MB,
  });

  constructor(sandbox: string) {
    this.#sandbox = sandbox;
  }

  async run<Kind extends keyof FileJobs>(
    kind: Kind,
    job: FileJobs[Kind][0],
    signal?: AbortSignal,
  ): Promise<FileJobs[Kind][1]> {
    return (await this.#pool.run({ ...job, kind, sandbox: this.#sandbox }, { signal })) as FileJobs[Kind][1];
  }

  close(): Promise<void> {
    return this.#pool.close();
  }
}
