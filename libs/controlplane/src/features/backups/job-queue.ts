import type { BackupJobView } from '@skep/contract';
import { Mutex } from '@skep/io/concurrency';
import { SwarmError, defined, errorMessage, isSwarmError } from '@skep/kernel';
import type { BackupRecord } from '@skep/model';

const QUEUED_MAX = 32;
const FINISHED_MAX = 64;

/** The state of a job: the API's view, with the record in its stored form. */
export type BackupJob = Omit<BackupJobView, 'backup'> & { backup?: BackupRecord };

/** A job at the time it was queued, and its result. Callers may ignore `done`. */
export interface StartedJob {
  readonly job: BackupJob;
  readonly done: Promise<BackupRecord>;
}

/** Runs tasks one at a time, in order, for one term of leadership. Remembers the most recent jobs. */
export class JobQueue {
  readonly #signal: AbortSignal;
  readonly #jobs = new Map<string, StartedJob & { readonly key: string | undefined }>();
  readonly #mutex = new Mutex();
  #length = 0;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  get isIdle(): boolean {
    return this.#length === 0;
  }

  get isFull(): boolean {
    return this.#length > QUEUED_MAX;
  }

  /** Queues a task that has no job ID. @throws SwarmError `unavailable` if the queue is full. */
  run<T>(task: () => Promise<T>): Promise<T> {
    if (this.isFull) {
      const message = `${String(QUEUED_MAX)} backup jobs are already queued; try again later`;
      throw new SwarmError('unavailable', message);
    }
    this.#length += 1;
    return this.#mutex
      .run(() => {
        this.#signal.throwIfAborted();
        return task();
      })
      .finally(() => {
        this.#length -= 1;
      });
  }

  /** Queues a job, unless one with the same `key` has not started yet. The task may update the job's progress. */
  start(
    id: string,
    type: BackupJob['type'],
    task: (job: BackupJob) => Promise<BackupRecord>,
    key?: string,
  ): StartedJob {
    const same = [...this.#jobs.values()].find(
      (each) => key !== undefined && each.key === key && each.job.state === 'queued',
    );
    if (same !== undefined) {
      return { job: { ...same.job }, done: same.done };
    }
    const job: BackupJob = { id, type, state: 'queued', bytes: 0 };
    const done = this.run(() => {
      job.state = 'running';
      return task(job);
    });
    done.then(
      (backup) => {
        this.#finish(job, { state: 'completed', backup });
      },
      (error: unknown) => {
        const code = isSwarmError(error) ? error.code : 'internal';
        this.#finish(job, { state: 'failed', error: { code, message: errorMessage(error) } });
      },
    );
    this.#jobs.set(id, { job, done, key });
    return { job: { ...job }, done };
  }

  get(id: string): BackupJob | undefined {
    const found = this.#jobs.get(id);
    return found && defined({ ...found.job });
  }

  #finish(job: BackupJob, result: Partial<BackupJob>): void {
    Object.assign(job, result);
    delete job.current;
    const finished = [...this.#jobs.values()].filter(
      ({ job: { state } }) => state === 'completed' || state === 'failed',
    );
    for (const each of finished.slice(0, -FINISHED_MAX)) {
      this.#jobs.delete(each.job.id);
    }
  }
}
