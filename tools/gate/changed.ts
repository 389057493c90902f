import { filesOf, narrow, type Job } from './job.ts';

/** What {@link affectedJobs} needs to know about the repository. */
export interface Dependencies {
  /** For each workspace folder, the workspace folders that it depends on. */
  readonly workspaces: ReadonlyMap<string, readonly string[]>;
  /** Whether a unit test reads files of the repository, which no dependency list shows. */
  readonly readsRepository: (file: string) => boolean;
}

export const isTestFile = (path: string): boolean => /\.(test|itest|spec)\.tsx?$/.test(path);

export const isUnitTest = (path: string): boolean => /\.test\.tsx?$/.test(path);

export const isWithin = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(`${folder}/`);

const isDocumentation = (path: string): boolean => path.endsWith('.md') || isWithin(path, 'docs');

/**
 * Returns the jobs that the changed paths can affect, each reduced to its affected test files. It errs on the side of
 * running too much:
 * - A test file affects itself.
 * - Another file of a workspace affects the tests of that workspace and of everything that depends on it.
 * - Documentation affects the jobs that name it as an input.
 * - Any other file, such as the lock file or a build script, affects everything.
 * - Every change affects the static checks and the unit tests that read the repository.
 */
export function affectedJobs(
  jobs: readonly Job[],
  changed: readonly string[],
  { workspaces, readsRepository }: Dependencies,
): readonly Job[] {
  if (changed.length === 0) {
    return [];
  }
  const workspaceOf = (path: string): string | undefined =>
    [...workspaces.keys()].find((folder) => isWithin(path, folder));
  const sources = changed.filter((path) => !isTestFile(path) && !isDocumentation(path));
  if (sources.some((path) => [undefined, 'tools'].includes(workspaceOf(path)))) {
    return jobs;
  }
  const isChanged = (input: string): boolean =>
    changed.includes(input) ||
    [...closureOf(input, workspaces)].some((folder) => sources.some((path) => isWithin(path, folder)));
  const changedWorkspaces = new Set([...workspaces.keys()].filter(isChanged));
  return jobs.flatMap((job) => {
    if (job.step === 'static' || job.inputs.some(isChanged)) {
      return [job];
    }
    const isAffected = (file: string): boolean =>
      changed.includes(file) ||
      changedWorkspaces.has(workspaceOf(file) ?? '') ||
      (isUnitTest(file) && readsRepository(file));
    return filesOf(job).length === 0 ? [] : (narrow(job, isAffected) ?? []);
  });
}

/** Returns `input` and every workspace that it depends on, directly or not. */
function closureOf(input: string, workspaces: Dependencies['workspaces']): ReadonlySet<string> {
  const found = new Set([input]);
  for (const folder of found) {
    workspaces.get(folder)?.forEach((dependency) => found.add(dependency));
  }
  return found;
}
