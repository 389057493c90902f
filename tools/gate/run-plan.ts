import { SwarmError, unwrap } from '@skep/kernel';

import { affectedJobs, type Dependencies } from './changed.ts';
import type { Job } from './job.ts';
import type { Options } from './options.ts';
import { jobsIn, withJobs, type RunRecord, type RunRequest } from './run-record.ts';
import { selectJobs, withDependencies } from './selection.ts';
import { COMMANDS, planJobs, type Mode } from './steps.ts';

export interface Checkout {
  readonly files: readonly string[];
  readonly dependencies: Dependencies;
  /** The recorded runs of this command, newest first. */
  readonly runs: readonly RunRecord[];
}

/** A run, and those of its jobs that start now. */
export interface RunPlan {
  readonly run: RunRecord;
  readonly jobs: readonly Job[];
}

/** @throws SwarmError `invalid_argument` for a target that selects nothing. */
export function planNewRun(mode: Mode, request: RunRequest, checkout: Checkout): RunPlan {
  const jobs = requestedJobs(mode, request, checkout);
  return { run: { ...request, number: (checkout.runs[0]?.number ?? 0) + 1, jobs, results: [] }, jobs };
}

/**
 * Plans `--failed` and `--resume` for the newest run that has such jobs. If none has, the plan is the newest run without
 * a job to start. Targets select whole jobs, because a part cannot replace the result of a job.
 */
export function planContinuation(
  { mode, states, targets }: Pick<Options, 'mode' | 'states' | 'targets'>,
  checkout: Checkout,
): RunPlan {
  const named = new Set(requestedJobs(mode, { targets, seed: 0 }, checkout).map(({ id }) => id));
  const jobsToStart = (run: RunRecord): readonly Job[] =>
    jobsIn(run, states).filter(({ id }) => named.has(id));
  const runs = checkout.runs.map((run) => {
    // A test file that the run named may have been removed since.
    const all = planJobs(mode, checkout.files, run.seed);
    const valid = run.targets.filter((target) => selectJobs(all, [target]).ok);
    const isVoid = valid.length === 0 && run.targets.length > 0;
    return withJobs(run, isVoid ? [] : requestedJobs(mode, { ...run, targets: valid }, checkout));
  });
  const run = runs.find((each) => jobsToStart(each).length > 0) ?? runs[0];
  if (run === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `this checkout has no run to continue: start one with "${COMMANDS[mode]}"`,
    );
  }
  return { run, jobs: withDependencies(run.jobs, jobsToStart(run)) };
}

function requestedJobs(
  mode: Mode,
  { targets, changed, seed }: RunRequest,
  { files, dependencies }: Checkout,
): readonly Job[] {
  const all = planJobs(mode, files, seed);
  for (const target of targets.filter((each) => !selectJobs(all, [each]).ok)) {
    const tier = (['full', 'soak'] as const).find(
      (each) => selectJobs(planJobs(each, files, seed), [target]).ok,
    );
    if (tier !== undefined) {
      throw new SwarmError(
        'invalid_argument',
        `"${target}" is not part of ${COMMANDS[mode]}: run "${COMMANDS[tier]} -- ${target}"`,
      );
    }
  }
  const named = unwrap(selectJobs(all, targets));
  return withDependencies(all, changed === undefined ? named : affectedJobs(named, changed, dependencies));
}
