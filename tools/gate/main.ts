/** The test runner behind `npm test` and the scripts `check`, `test:full` and `soak`. tools/test.mjs starts it. */
import { randomInt } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { availableParallelism, cpus, type CpuInfo } from 'node:os';
import { join, relative } from 'node:path';

import { defined, errorMessage, isSwarmError, unwrap } from '@skep/kernel';
import { TestScope } from '@skep/lab/test-scope';

import { machineCpuSeconds } from './cpu-usage.ts';
import { failUnexpectedSkips, formatSkips, skipReason, type Machine } from './expected-skips.ts';
import { CPU_SECONDS_BUDGET, formatLeftOut, isLeftToFullTier } from './first-tier.ts';
import { filesOf, type Job } from './job.ts';
import { parseOptions, parseSeed, usage, type Options } from './options.ts';
import { mergeOutcomes, type SkippedTest } from './outcome.ts';
import { ROOT, changedSince, describeCommit, listFiles, readDependencies } from './repository.ts';
import { daemonLogsOf, runJob, type JobResult } from './run-job.ts';
import { planContinuation, planNewRun, type RunPlan } from './run-plan.ts';
import { runQueue } from './run-queue.ts';
import { formatRunState, jobsIn, obsoleteRuns, withResult, type RunRecord } from './run-record.ts';
import { RunStore } from './run-store.ts';
import { capacityOf } from './scheduler.ts';
import { COMMANDS, type Mode } from './steps.ts';
import {
  formatClock,
  formatCounts,
  formatFailures,
  formatJob,
  formatReruns,
  formatTimes,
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
const JOB_TIMEOUT_MINUTES: Readonly<Record<Mode, number>> = { check: 15, test: 45, full: 45, soak: 240 };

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

function planRun(options: Options, store: RunStore): RunPlan {
  const { mode, targets, changedSince: commit, states } = options;
  const files = listFiles();
  const checkout = { files, dependencies: readDependencies(files), runs: store.list() };
  if (states.length > 0) {
    return planContinuation(options, checkout);
  }
  const changed = commit === undefined ? undefined : changedSince(commit);
  const seed = unwrap(parseSeed(process.env['SKEP_SEED'])) ?? randomInt(1_000_000, 2 ** 31);
  return planNewRun(mode, defined({ targets, changed, seed }), checkout);
}

async function removeLeftovers(): Promise<void> {
  const scopes = TestScope.abandoned();
  print(scopes.length === 0 ? [] : ['Removing the leftovers of a run that was killed.']);
  for (const scope of scopes) {
    await scope.remove().catch((error: unknown) => print([`Warning: ${errorMessage(error)}`]));
  }
}

/** Runs the jobs of a plan, and saves the record after each. Returns the record and the new results. */
async function execute(
  plan: RunPlan,
  { mode, isVerbose, jobs }: Options,
  store: RunStore,
  signal: AbortSignal,
): Promise<{ readonly run: RunRecord; readonly results: readonly JobResult[] }> {
  let { run } = plan;
  const commit = describeCommit();
  const outputFolder = store.folderOf(run);
  const env =
    mode === 'soak'
      ? { ...process.env, SKEP_SEED: String(run.seed), SKEP_SOAK: '1' }
      : { ...process.env, SKEP_SOAK: '0' };
  const context = {
    root: ROOT,
    outputFolder,
    env: { ...env, SKEP_TEST_TIER: mode },
    isVerbose,
    timeoutMs: JOB_TIMEOUT_MINUTES[mode] * 60_000,
    signal,
  };
  const total = String(plan.jobs.length);
  const seed = 'SKEP_SEED' in env ? `, seed ${env.SKEP_SEED}` : '';
  print([
    `Running ${total} of ${run.jobs.length} jobs on ${commit}${seed}. Logs: ${relative(ROOT, outputFolder)}`,
  ]);
  store.save(run);
  let ended = 0;
  const results = await runQueue(plan.jobs, {
    capacity: capacityOf(availableParallelism(), jobs),
    signal,
    run: async (job) => {
      const result = await runJob(job, context);
      // The jobs of the `vm` step exist to run what the others skip.
      const isExpected = (test: SkippedTest): boolean =>
        job.step !== 'vm' && skipReason(test, machine) !== undefined;
      return { ...result, outcome: failUnexpectedSkips(result.outcome, isExpected) };
    },
    onResult: (result) => {
      // A job that was interrupted has not failed.
      if (signal.aborted) {
        return;
      }
      run = withResult(run, { ...result, commit });
      store.save(run);
      ended += 1;
      const progress = `${formatClock(elapsedSeconds()).padStart(6)} ${String(ended).padStart(total.length)}/${total}`;
      print([`${progress} ${formatJob(result)}`, ...formatFailures(result.outcome.failures)]);
    },
  });
  return { run, results };
}

/** Prints the times of the jobs that have just run. */
function printTimes(mode: Mode, results: readonly JobResult[]): void {
  const cpuSeconds = machineCpuSeconds(cpus()) - machineCpuSeconds(start.cpus);
  const total = { seconds: elapsedSeconds(), cpuSeconds, cpus: availableParallelism() };
  const isOverBudget = mode === 'test' && cpuSeconds > CPU_SECONDS_BUDGET;
  const warning = isOverBudget ? [`This is over the budget of ${CPU_SECONDS_BUDGET} CPU seconds.`] : [];
  print(results.length === 0 ? [] : ['', ...formatTimes(results, total), ...warning, '']);
}

/** Prints the outcome of a whole run, including the jobs that ended before it was continued. */
function printOutcome(mode: Mode, run: RunRecord, folder: string): void {
  const outcome = mergeOutcomes(run.results.map((result) => result.outcome));
  const daemonLogs = jobsIn(run, ['failed'])
    .map((job) => daemonLogsOf(job, folder))
    .filter((path) => existsSync(path));
  const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
  const pending = jobsIn(run, ['pending']).length;
  print([
    ...formatSkips(outcome.skipped, machine),
    ...formatReruns(outcome),
    ...formatFailures(outcome.failures),
    ...daemonLogs.map((path) => `Daemon logs: ${relative(ROOT, path)}`),
    ...(mode === 'test' ? [formatLeftOut(listFiles().filter(isLeftToFullTier).map(read))] : []),
    ...formatRunState(run, COMMANDS[mode]),
    `${mode === 'soak' ? 'soak: ' : ''}${formatCounts(outcome)}${pending > 0 ? ' so far' : ''}`,
  ]);
}

async function main(mode: Mode, args: readonly string[]): Promise<number> {
  const options = unwrap(parseOptions(mode, args));
  if (options.action === 'help') {
    process.stdout.write(usage(mode));
    return 0;
  }
  const store = new RunStore(join(ROOT, '.cache/results', mode));
  const plan = planRun(options, store);
  if (options.action === 'list') {
    print(
      plan.jobs.map((job) => `${job.step.padEnd(14)} ${job.id.padEnd(28)} ${describeFiles(job)}`.trimEnd()),
    );
    return 0;
  }
  const interruption = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => interruption.abort());
  }
  await removeLeftovers();
  if (plan.jobs.length === 0) {
    print([options.states.length > 0 ? `No job is ${options.states.join(' or ')}.` : 'No test is affected.']);
  }
  const { run, results } =
    plan.jobs.length === 0
      ? { ...plan, results: [] }
      : await execute(plan, options, store, interruption.signal);
  if (interruption.signal.aborted) {
    print(['Interrupted.', ...formatRunState(run, COMMANDS[mode])]);
    return EXIT_INTERRUPTED;
  }
  printTimes(mode, results);
  printOutcome(mode, run, store.folderOf(run));
  const earlier = store.list().filter(({ number }) => number < run.number);
  obsoleteRuns(earlier, run).forEach((each) => store.remove(each));
  return jobsIn(run, ['failed', 'pending']).length === 0 ? 0 : 1;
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
