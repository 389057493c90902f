import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { mkdir, open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { KeyedMutex } from '@skep/io/concurrency';
import { isDiskFull, isErrno, syncDirectory } from '@skep/io/fs';
import { syncFilesystem } from '@skep/io/syscalls';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

import { describeCopy } from '../../engine/volume/copies/copy-names.ts';
import { removeStaging } from '../../engine/volume/local/directory/directory-staging.ts';
import type { LocalVolumes } from '../../engine/volume/local/local-volumes.ts';
import {
  stagingPaths,
  transfersDirectory,
  type StagingPaths,
  type TransferredVolume,
} from '../../engine/volume/local/volume-layout.ts';
import { readDirectoryOrEmpty } from '../../process/optional-files.ts';

const TRANSFER_ID = /^[a-zA-Z0-9-]{1,64}$/;
const TRASH_PREFIX = '.deleted-';
const SNAPSHOTS = '.snapshots';

type Volumes = Pick<LocalVolumes, 'root' | 'finishCommits'>;

/** In a conversion, one node has a job as the source and one as the target. They use different files. */
interface JobId extends TransferredVolume {
  readonly isSource?: boolean | undefined;
}

interface Job extends JobId {
  readonly abort: AbortController;
}

export const keyOf = ({ transferId, volume }: TransferredVolume): string => `${transferId}/${volume}`;

const jobKeyOf = (id: JobId): string => `${id.isSource === true ? 'source' : 'target'}/${keyOf(id)}`;

/** The temporary files of transfers. One job at a time works on the files of a volume. */
export class TransferStore {
  readonly #volumes: Volumes;
  readonly #directory: string;
  readonly #changed: () => void;
  readonly #mutex = new KeyedMutex();
  readonly #jobs = new Map<Job, Promise<unknown>>();

  /** `changed` is called when the result of {@link ids} may have changed. */
  constructor(volumes: Volumes, changed: () => void) {
    this.#volumes = volumes;
    this.#directory = transfersDirectory(volumes.root);
    this.#changed = changed;
  }

  ids(): string[] {
    return this.#entries().filter((name) => TRANSFER_ID.test(name));
  }

  /** Creates and returns the directory for the temporary files of snapshots. */
  async snapshotDirectory(): Promise<string> {
    const path = join(this.#directory, SNAPSHOTS);
    await mkdir(path, { recursive: true, mode: 0o700 });
    return path;
  }

  /** Deletes what an earlier process left of snapshots and discarded transfers. */
  async removeLeftovers(): Promise<void> {
    const names = this.#entries().filter((name) => name === SNAPSHOTS || name.startsWith(TRASH_PREFIX));
    await Promise.all(names.map((name) => this.#remove(name)));
  }

  /** Creates the directory of a transferred volume. */
  async prepare(id: TransferredVolume): Promise<StagingPaths> {
    const paths = stagingPaths(this.#volumes.root, id);
    await mkdir(paths.directory, { recursive: true, mode: 0o700 });
    this.#changed();
    return paths;
  }

  /** Aborts the current job of the volume, waits for it, and runs `work` on its files. */
  replaceJob<T>(id: JobId, work: (paths: StagingPaths, signal: AbortSignal) => Promise<T>): Promise<T> {
    void this.#abort((job) => jobKeyOf(job) === jobKeyOf(id), 'a newer request replaced this one');
    return this.queueJob(id, async (signal) => {
      await this.#volumes.finishCommits(id.transferId);
      return work(await this.prepare(id), signal);
    });
  }

  /** Runs `work` after the current job of the volume. */
  async queueJob<T>(id: JobId, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const job = {
      transferId: id.transferId,
      volume: id.volume,
      isSource: id.isSource,
      abort: new AbortController(),
    };
    const { signal } = job.abort;
    const done = this.#mutex.run(jobKeyOf(id), () => {
      signal.throwIfAborted();
      return work(signal);
    });
    this.#jobs.set(job, done);
    try {
      return await done;
    } catch (error) {
      throw signal.aborted ? signal.reason : describeDiskError(error, id.volume);
    } finally {
      this.#jobs.delete(job);
    }
  }

  async discard(transferId: string): Promise<void> {
    await this.#abort((job) => job.transferId === transferId, 'the transfer was discarded');
    await this.#volumes.finishCommits(transferId);
    await this.#remove(transferId);
  }

  /** Aborts all jobs and waits for them. The files stay. */
  stop(): Promise<void> {
    return this.#abort(() => true, 'swarmd is stopping');
  }

  async #abort(matches: (job: Job) => boolean, message: string): Promise<void> {
    const jobs = [...this.#jobs].filter(([job]) => matches(job));
    for (const [job] of jobs) {
      job.abort.abort(new SwarmError('unavailable', message));
    }
    await Promise.allSettled(jobs.map(([, done]) => done));
  }

  /** Renames first, so that a crash cannot leave a partly deleted copy that is marked as complete. */
  async #remove(name: string): Promise<void> {
    const path = join(this.#directory, name);
    const trash = join(this.#directory, `${TRASH_PREFIX}${randomBytes(8).toString('hex')}`);
    try {
      await rename(path, trash);
    } catch (error) {
      if (isErrno(error, 'ENOENT')) {
        return;
      }
      // The rename can fail on a full disk.
      for (const volume of readdirSync(path)) {
        await rm(stagingPaths(this.#volumes.root, { transferId: name, volume }).complete, { force: true });
      }
      await removeTransfer(path);
    }
    this.#changed();
    await removeTransfer(trash);
  }

  #entries(): string[] {
    return readDirectoryOrEmpty(this.#directory).toSorted();
  }
}

async function removeTransfer(path: string): Promise<void> {
  for (const volume of readDirectoryOrEmpty(path)) {
    await removeStaging(join(path, volume));
  }
  await rm(path, { recursive: true, force: true });
}

/** Must be on disk before the staged copy changes. */
export async function markIncomplete({ complete, directory }: StagingPaths): Promise<void> {
  await rm(complete, { force: true });
  await syncDirectory(directory);
}

/** Flushes the staged copy to disk and allows its commit. */
export async function markComplete({ complete, directory, data }: StagingPaths): Promise<void> {
  await flush({ directory, data });
  await writeFile(complete, '');
  await syncDirectory(directory);
}

/** Writes the staged copy and its catalog to disk. For a data directory, they can be on different file systems. */
export async function flush({ directory, data }: Pick<StagingPaths, 'directory' | 'data'>): Promise<void> {
  for (const path of new Set([dirname(data), directory])) {
    const handle = await open(path, 'r');
    try {
      await syncFilesystem(handle.fd);
    } finally {
      await handle.close();
    }
  }
}

function describeDiskError(error: unknown, volume: string): unknown {
  const isFull = isSwarmError(error)
    ? error.details['noSpace'] === true || /^(?:ENOSPC|EDQUOT)$/.test(String(error.details['errno']))
    : isDiskFull(error);
  if (!isFull) {
    return isSwarmError(error) ? error : new SwarmError('internal', errorMessage(error), { cause: error });
  }
  return new SwarmError(
    'resource_exhausted',
    `no space left on the disk for the transfer of ${describeCopy(volume)}; free some space on the node and try again`,
    { cause: error, temporary: false },
  );
}
