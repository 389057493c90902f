/** How a job runs, and how its tests are counted. */
export type Runner =
  /** Counts as one test, which passes on exit code 0. */
  | { readonly kind: 'command'; readonly argv: readonly string[] }
  /** Prints `N passed, N failed, N skipped` as its last line. */
  | { readonly kind: 'counting'; readonly argv: readonly string[] }
  /** `prefix` is a wrapper command, such as `unshare`. */
  | {
      readonly kind: 'vitest';
      readonly config: string;
      readonly files: readonly string[];
      readonly prefix?: readonly string[];
    }
  /** `files` are relative to the repository, and `argv` runs in `cwd`. */
  | {
      readonly kind: 'playwright';
      readonly argv: readonly string[];
      readonly cwd: string;
      readonly files: readonly string[];
    };

/**
 * How a job uses the machine.
 * - `cluster`: runs a lab. It mostly waits, but its elections and heartbeats need the CPU promptly.
 * - `normal`: a mix of work and waiting, with timeouts.
 * - `background`: CPU-bound, with the same result at any speed. It runs at a low priority.
 * - `exclusive`: needs the whole machine.
 */
export type Load = 'cluster' | 'normal' | 'background' | 'exclusive';

/** The unit of scheduling: one child process with its own log. */
export interface Job {
  /** Unique, and usable as a file name. */
  readonly id: string;
  readonly step: string;
  readonly runner: Runner;
  readonly load: Load;
  /** How many CPU-bound processes the job runs at once. Default: 1. */
  readonly processes?: number;
  /** Jobs that must have passed first. Selecting this job selects them too. */
  readonly needs: readonly string[];
  /** Jobs that must have ended first, if they are selected at all. */
  readonly after?: readonly string[];
  /** Workspaces and paths that the job runs or reads, besides the workspace of its test files. */
  readonly inputs: readonly string[];
  /** The output is a report, which is printed even without `--verbose`. Only for an exclusive job. */
  readonly printsReport?: boolean;
  readonly env?: Readonly<Record<string, string>>;
}

/** Whether a job may start a lab. */
export const mayStartLab = ({ load }: Job): boolean => load === 'cluster' || load === 'exclusive';

/** Returns the test files of a job; none for a plain command. */
export function filesOf({ runner }: Job): readonly string[] {
  return 'files' in runner ? runner.files : [];
}

/** Returns the job reduced to the test files that match, or undefined if none does. */
export function narrow(job: Job, matches: (file: string) => boolean): Job | undefined {
  const { runner } = job;
  const files = filesOf(job).filter(matches);
  return 'files' in runner && files.length > 0 ? { ...job, runner: { ...runner, files } } : undefined;
}
