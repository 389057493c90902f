import type { Job } from './job.ts';
import { failedOutcome } from './outcome.ts';
import type { JobResult } from './run-job.ts';
import { nextJob, type Capacity } from './scheduler.ts';

export interface QueueOptions {
  readonly capacity: Capacity;
  readonly run: (job: Job) => Promise<JobResult>;
  readonly onResult: (result: JobResult) => void;
  /** Once aborted, no more jobs start. */
  readonly signal: AbortSignal;
}

/** Runs the jobs as the scheduler allows. A job fails without running if one that it needs did not pass. */
export async function runQueue(jobs: readonly Job[], options: QueueOptions): Promise<readonly JobResult[]> {
  const { capacity, run, onResult, signal } = options;
  const results = new Map<string, JobResult>();
  const running = new Map<Job, Promise<void>>();
  let waiting = jobs;
  const record = (result: JobResult): void => {
    results.set(result.job.id, result);
    onResult(result);
  };
  while (running.size > 0 || (waiting.length > 0 && !signal.aborted)) {
    const state = { waiting, running: [...running.keys()] };
    const job = signal.aborted ? undefined : nextJob(state, capacity);
    if (job === undefined) {
      if (running.size === 0) {
        throw new Error(`these jobs wait for each other: ${waiting.map(({ id }) => id).join(', ')}`);
      }
      await Promise.race(running.values());
      continue;
    }
    waiting = waiting.filter((other) => other !== job);
    const failedNeed = job.needs.find((id) => results.get(id)?.outcome.failures.length !== 0);
    if (failedNeed !== undefined) {
      const outcome = failedOutcome(job.id, `did not run, because ${failedNeed} failed`);
      record({ job, outcome, seconds: 0, cpuSeconds: undefined });
      continue;
    }
    const done = run(job).then((result) => {
      running.delete(job);
      record(result);
    });
    running.set(job, done);
  }
  return [...results.values()];
}
