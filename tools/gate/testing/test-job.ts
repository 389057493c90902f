import type { Job } from '../job.ts';

/** Returns a job for tests of the runner. With `files` it is a vitest job, and without it a plain command. */
export function testJob(
  id: string,
  { files, ...rest }: Partial<Job> & { files?: readonly string[] } = {},
): Job {
  const runner: Job['runner'] =
    files === undefined
      ? { kind: 'command', argv: ['true'] }
      : { kind: 'vitest', config: 'vitest.config.mjs', files };
  return { id, step: id, runner, load: 'normal', needs: [], inputs: [], ...rest };
}
