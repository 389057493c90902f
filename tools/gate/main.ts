/** The test runner behind `npm test`, `npm run check` and `npm run soak`. tools/test.mjs starts it. */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync, existsSync, readFileSync } from 'node:fs';
import { availableParallelism, cpus, type CpuInfo } from 'node:os';
import { join, relative } from 'node:path';

import { isSwarmError, unwrap } from '@skep/kernel';

import { affectedJobs } from './changed.ts';
import { machineCpuSeconds } from './cpu-usage.ts';
import { failUnexpectedSkips, formatSkips, skipReason, type Machine } from './expected-skips.ts';
import { filesOf, mayStartLab, type Job } from './job.ts';
import { parseOptions, usage, type Options } from './options.ts';
import { mergeOutcomes, type SkippedTest } from './outcome.ts';
import { ROOT, changedSince, listFiles, readDependencies } from './repository.ts';
import { runJob, type JobResult } from './run-job.ts';
import { runQueue } from './run-queue.ts';
import { capacityOf } from './scheduler.ts';
import { selectJobs, withDependencies } from './selection.ts';
import { COMMANDS, NODE, planJobs, type Mode } from './steps.ts';
import {
  formatClock,
  formatCounts,
  formatFailures,
  formatJob,
  formatReruns,
  formatTimes,
  type RunTime,
} from './summary.ts';

const APPARMOR_ENABLED = '/sys/module/apparmor/parameters/enabled';

function observeMachine(): Machine {
  return {
    isRoot: process.getuid?.() === 0,
    hasAppArmor: existsSync(APPARMOR_ENABLED) && readFileSync(APPARMOR_ENABLED, 'utf8').startsWith('Y'),
    hasCgroupV1: !existsSync('/sys/fs/cgroup/cgroup.controllers'),
    hasProgram: (name) =>
      (process.env['PATH'] ?? '').split(':').some((folder) => existsSync(join(folder, name))),
  };
}

const EXIT_USAGE = 2;
const EXIT_INTERRUPTED = 130;
const JOB_TIMEOUT_MINUTES: Readonly<Record<Mode, number>> = { check: 15, test: 45, soak: 240 };

/** When the run began, before the installation of packages. */
const START = JSON.parse(process.env['SKEP_TEST_START'] ?? 'null') as { ms: number; cpus: CpuInfo[] } | null;
const start = START ?? { ms: Date.now(), cpus: cpus() };
const elapsedSeconds = (): number => (Date.now() - start.ms) / 1000;
const machine = observeMachine();

function print(lines: readonly string[]): void {
  if (lines.length > 0) {
    console.log(lines.join('\n'));
  }
}

function chooseJobs({ mode, targets, changedSince: commit }: Options): readonly Job[] {
  const files = listFiles();
  const all = planJobs(mode, files, randomInt(1_000_000, 2 ** 31));
  const named = unwrap(selectJobs(all, targets));
  const selected =
    commit === undefined ? named : affectedJobs(named, changedSince(commit), readDependencies(files));
  return withDependencies(all, selected);
}

function run(
  jobs: readonly Job[],
  options: Options,
  folder: string,
  signal: AbortSignal,
): Promise<readonly JobResult[]> {
  const { mode, isVerbose } = options;
  let ended = 0;
  return runQueue(jobs, {
    capacity: capacityOf(availableParallelism(), options.jobs),
    signal,
    run: async (job, slot) => {
      const lab = `${process.env['SKEP_LAB'] ?? mode}${slot}`;
      const result = await runJob(job, {
        root: ROOT,
        outputFolder: folder,
        env: { ...process.env, SKEP_LAB: lab, SKEP_SOAK: mode === 'soak' ? '1' : '0' },
        isVerbose,
        timeoutMs: JOB_TIMEOUT_MINUTES[mode] * 60_000,
        signal,
      });
      if (mayStartLab(job) && result.outcome.failures.length > 0) {
        // A job that was killed has not removed its lab.
        spawnSync(NODE[0], [...NODE.slice(1), 'docker-dev/lab/main.ts', '--name', lab, 'down'], {
          cwd: ROOT,
        });
      }
      // The jobs of the `vm` step exist to run what the others skip.
      const isExpected = (test: SkippedTest): boolean =>
        job.step !== 'vm' && skipReason(test, machine) !== undefined;
      return { ...result, outcome: failUnexpectedSkips(result.outcome, isExpected) };
    },
    onResult: (result) => {
      ended += 1;
      const progress = `${String(ended).padStart(String(jobs.length).length)}/${jobs.length}`;
      // A job that was interrupted has not failed.
      if (!signal.aborted) {
        const clock = formatClock(elapsedSeconds()).padStart(6);
        print([`${clock} ${progress} ${formatJob(result)}`, ...formatFailures(result.outcome.failures)]);
      }
    },
  });
}

function writeTimes(path: string, results: readonly JobResult[], total: RunTime): void {
  const jobs = results.map(({ job, seconds, cpuSeconds, outcome }) => ({
    id: job.id,
    step: job.step,
    seconds,
    cpuSeconds,
    files: outcome.fileTimes,
  }));
  writeFileSync(path, `${JSON.stringify({ ...total, jobs }, null, 2)}\n`);
}

async function main(mode: Mode, args: readonly string[]): Promise<number> {
  const options = unwrap(parseOptions(mode, args));
  if (options.action === 'help') {
    process.stdout.write(usage(mode));
    return 0;
  }
  const jobs = chooseJobs(options);
  if (options.action === 'list') {
    print(jobs.map((job) => `${job.step.padEnd(14)} ${job.id.padEnd(28)} ${describeFiles(job)}`.trimEnd()));
    return 0;
  }
  const folder = join(ROOT, '.cache/results', mode);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => interruption.abort());
  }
  print([
    jobs.length === 0
      ? 'No test is affected.'
      : `Running ${jobs.length} jobs. Logs: ${relative(ROOT, folder)}`,
  ]);
  const results = await run(jobs, options, folder, interruption.signal);
  if (interruption.signal.aborted) {
    print(['Interrupted.']);
    return EXIT_INTERRUPTED;
  }
  const cpuSeconds = machineCpuSeconds(cpus()) - machineCpuSeconds(start.cpus);
  const total = { seconds: elapsedSeconds(), cpuSeconds, cpus: availableParallelism() };
  writeTimes(join(folder, 'times.json'), results, total);
  const outcome = mergeOutcomes(results.map((result) => result.outcome));
  print(results.length === 0 ? [] : ['', ...formatTimes(results, total), '']);
  print([
    ...formatSkips(outcome.skipped, machine),
    ...formatReruns(outcome),
    ...formatFailures(outcome.failures),
  ]);
  print([`${mode === 'soak' ? 'soak: ' : ''}${formatCounts(outcome)}`]);
  return outcome.failures.length === 0 ? 0 : 1;
}

function describeFiles(job: Job): string {
  const files = filesOf(job);
  return files.length > 3 ? `${files.length} files` : files.join(' ');
}

const [mode, ...args] = process.argv.slice(2) as [Mode, ...string[]];
try {
  process.exitCode = await main(mode, args);
} catch (error) {
  if (!isSwarmError(error)) {
    throw error;
  }
  console.error(`${error.message}\nRun "${COMMANDS[mode]} -- --help" for usage.`);
  process.exitCode = EXIT_USAGE;
}
