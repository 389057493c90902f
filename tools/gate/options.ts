import { parseArgs } from 'node:util';

import { errorMessage, fail, ok, type Result } from '@skep/kernel';

import type { JobState } from './run-record.ts';
import { COMMANDS, STEPS, stepsOf, type Mode } from './steps.ts';

export interface Options {
  readonly mode: Mode;
  readonly action: 'run' | 'list' | 'help';
  /** Names of steps or jobs, and paths. Empty selects everything. */
  readonly targets: readonly string[];
  readonly changedSince: string | undefined;
  /** Which jobs of an earlier run to start. Empty starts a new run. */
  readonly states: readonly JobState[];
  readonly jobs: number | undefined;
  readonly isVerbose: boolean;
}

const JOBS_MAX = 32;

export function usage(mode: Mode): string {
  const steps = stepsOf(mode).map((name) => `  ${name.padEnd(14)} ${STEPS[name]}`);
  return `Usage: ${COMMANDS[mode]} -- [options] [step | job | path]...

Run all steps, or only the named steps, jobs, test files and folders.

Options:
  --changed [commit]  run what the changes since the commit can affect (default: HEAD)
  --failed            repeat the failed jobs of the last run that has any
  --resume            continue the last interrupted run
  --list              list the selected jobs instead of running them
  --jobs N            run N foreground jobs at once (default: CPUs + 2)
  --verbose           print the output of jobs as they run
  -h, --help          show this help

Steps:
${steps.join('\n')}
`;
}

/** Parses the arguments after the mode. */
export function parseOptions(mode: Mode, args: readonly string[]): Result<Options> {
  try {
    const { values, positionals } = parseArgs({
      args: withDefaultCommit(args),
      allowPositionals: true,
      options: {
        changed: { type: 'string' },
        failed: { type: 'boolean', default: false },
        resume: { type: 'boolean', default: false },
        list: { type: 'boolean', default: false },
        jobs: { type: 'string' },
        verbose: { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
    const jobs = values.jobs === undefined ? undefined : Number(values.jobs);
    if (jobs !== undefined && !(Number.isInteger(jobs) && jobs >= 1 && jobs <= JOBS_MAX)) {
      return fail(
        'invalid_argument',
        `--jobs: "${values.jobs ?? ''}" is not an integer from 1 to ${JOBS_MAX}`,
      );
    }
    const states = (['failed', 'pending'] as const).filter((state) =>
      state === 'failed' ? values.failed : values.resume,
    );
    if (states.length > 0 && values.changed !== undefined) {
      return fail('invalid_argument', '--changed starts a new run: omit it with --failed and --resume');
    }
    return ok({
      mode,
      action: values.help ? 'help' : values.list ? 'list' : 'run',
      targets: positionals,
      changedSince: values.changed,
      states,
      jobs,
      isVerbose: values.verbose,
    });
  } catch (error) {
    return fail('invalid_argument', errorMessage(error).replace(/\. To specify a positional.*/s, ''));
  }
}

/** Parses `SKEP_SEED`. Property tests can print a negative seed. */
export function parseSeed(text: string | undefined): Result<number | undefined> {
  if (text === undefined) {
    return ok(undefined);
  }
  return /^-?\d{1,15}$/.test(text)
    ? ok(Number(text))
    : fail(
        'invalid_argument',
        `SKEP_SEED: "${text}" is not an integer; use the seed that a run printed, or unset it`,
      );
}

/** `parseArgs` has no optional values. The argument after `--changed` is its commit, unless it is an option or a step. */
function withDefaultCommit(args: readonly string[]): string[] {
  return args.map((arg, index) => {
    const next = args[index + 1];
    const hasCommit = next !== undefined && !next.startsWith('-') && !Object.hasOwn(STEPS, next);
    return arg === '--changed' && !hasCommit ? '--changed=HEAD' : arg;
  });
}
