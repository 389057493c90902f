import { filesOf, type Job } from './job.ts';
import type { JobResult } from './run-job.ts';

export interface RecordedResult extends JobResult {
  /** What the job tested, such as `75cbe27a` or `75cbe27a with uncommitted changes`. */
  readonly commit: string;
}

/** What selects the jobs of a run. */
export interface RunRequest {
  readonly targets: readonly string[];
  /** The changed paths, with `--changed`. */
  readonly changed?: readonly string[];
  /** The seed of a soak run. A repeated job gets it again, so that it meets the same fault. */
  readonly seed: number;
}

/** A run, which `--failed` and `--resume` continue. */
export interface RunRecord extends RunRequest {
  readonly number: number;
  readonly jobs: readonly Job[];
  /** The latest result of each job that has ended. */
  readonly results: readonly RecordedResult[];
}

export type JobState = 'passed' | 'failed' | 'pending';

const RUNS_KEPT = 10;

function covers(wider: Job, job: Job): boolean {
  return wider.id === job.id && filesOf(job).every((file) => filesOf(wider).includes(file));
}

/** A job that has passed is pending again if it has gained a test file. */
function stateOf({ results }: RunRecord, job: Job): JobState {
  const result = results.find((each) => each.job.id === job.id);
  if (result !== undefined && result.outcome.failures.length > 0) {
    return 'failed';
  }
  return result !== undefined && covers(result.job, job) ? 'passed' : 'pending';
}

export function jobsIn(run: RunRecord, states: readonly JobState[]): readonly Job[] {
  return run.jobs.filter((job) => states.includes(stateOf(run, job)));
}

/** Returns the run with the jobs that its request selects today. Results of jobs that no longer exist are dropped. */
export function withJobs(run: RunRecord, jobs: readonly Job[]): RunRecord {
  return { ...run, jobs, results: run.results.filter(({ job }) => jobs.some(({ id }) => id === job.id)) };
}

export function withResult(run: RunRecord, result: RecordedResult): RunRecord {
  return { ...run, results: [...run.results.filter(({ job }) => job.id !== result.job.id), result] };
}

/**
 * Returns the earlier runs, given newest first, that can be deleted when `run` has ended: those whose jobs it has all
 * repeated, and old ones that have passed. A short run therefore never displaces a long one that has work left.
 */
export function obsoleteRuns(earlier: readonly RunRecord[], run: RunRecord): readonly RunRecord[] {
  return earlier.filter(
    (each, index) =>
      each.jobs.every((job) => run.results.some((result) => covers(result.job, job))) ||
      (index >= RUNS_KEPT && jobsIn(each, ['failed', 'pending']).length === 0),
  );
}

const IDS_SHOWN = 8;

/** Returns the commits that the results come from, and how to continue the run if it has work left. */
export function formatRunState(run: RunRecord, command: string): readonly string[] {
  const describe = (jobs: readonly Job[]): string =>
    jobs.length > IDS_SHOWN ? `${jobs.length} jobs` : jobs.map(({ id }) => id).join(', ');
  const [failed, pending] = [jobsIn(run, ['failed']), jobsIn(run, ['pending'])];
  return [
    ...[...Map.groupBy(run.results, ({ commit }) => commit)].map(
      ([commit, results]) => `Results from ${commit}: ${describe(results.map(({ job }) => job))}`,
    ),
    ...(failed.length > 0 ? [`Failed: ${describe(failed)}. Repeat with "${command} -- --failed".`] : []),
    ...(pending.length > 0 ? [`Not run: ${describe(pending)}. Continue with "${command} -- --resume".`] : []),
  ];
}
