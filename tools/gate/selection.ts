import { posix } from 'node:path';

import { fail, ok, type Result } from '@skep/kernel';

import { narrow, type Job } from './job.ts';

/** Returns the jobs that the targets name. A target is a step, a job id, or the start of the path of test files. */
export function selectJobs(jobs: readonly Job[], targets: readonly string[]): Result<readonly Job[]> {
  const isName = (target: string): boolean => jobs.some(({ step, id }) => target === step || target === id);
  const select = (requested: readonly string[]): readonly Job[] => {
    const paths = requested.filter((target) => !isName(target)).map((path) => posix.normalize(path));
    return jobs.flatMap((job) =>
      requested.includes(job.step) || requested.includes(job.id)
        ? [job]
        : (narrow(job, (file) => paths.some((path) => file.startsWith(path))) ?? []),
    );
  };
  const unknown = targets.find((target) => select([target]).length === 0);
  if (unknown !== undefined) {
    const steps = [...new Set(jobs.map(({ step }) => step))].join(', ');
    return fail(
      'invalid_argument',
      `"${unknown}" matches no step, job or test file. The steps are: ${steps}`,
    );
  }
  return ok(targets.length === 0 ? jobs : select(targets));
}

/** Returns `selected` and the jobs that they need, in the order of `all`. */
export function withDependencies(all: readonly Job[], selected: readonly Job[]): readonly Job[] {
  const chosen = new Map(selected.map((job) => [job.id, job]));
  for (const { needs } of chosen.values()) {
    all.filter(({ id }) => needs.includes(id) && !chosen.has(id)).forEach((job) => chosen.set(job.id, job));
  }
  return all.flatMap(({ id }) => chosen.get(id) ?? []);
}
