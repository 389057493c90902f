import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { errorMessage } from '@skep/kernel';
import { TestScope } from '@skep/lab/test-scope';

import { runChild, type ChildResult } from './child-process.ts';
import { mayStartLab, type Job, type Runner } from './job.ts';
import { EMPTY_OUTCOME, countedOutcome, failedOutcome, mergeOutcomes, type Outcome } from './outcome.ts';
import { playwrightOutcome, type PlaywrightReport } from './playwright-outcome.ts';
import { niceOf } from './scheduler.ts';
import { crashedFiles, vitestOutcome, withRerun, type VitestReport } from './vitest-outcome.ts';

export interface JobContext {
  readonly root: string;
  /** Holds the log and the report of each job. */
  readonly outputFolder: string;
  readonly env: NodeJS.ProcessEnv;
  readonly isVerbose: boolean;
  readonly timeoutMs: number;
  /** Aborted when the user interrupts the run. */
  readonly signal: AbortSignal;
}

export interface JobResult {
  readonly job: Job;
  readonly outcome: Outcome;
  readonly seconds: number;
  readonly cpuSeconds: number | undefined;
}

const REPORTER = join(import.meta.dirname, 'vitest-reporter.ts');

/** Runs a job and counts its tests. Nothing is retried, except test files whose process crashed. */
export async function runJob(job: Job, context: JobContext): Promise<JobResult> {
  const startedMs = performance.now();
  const run = new JobRun(job, context);
  // A repeated job replaces its logs.
  [run.logFile, run.daemonLogs].forEach((path) => rmSync(path, { recursive: true, force: true }));
  const outcome = mergeOutcomes([await run.outcome(), ...run.cleanupFailures]);
  if (outcome.failures.length === 0) {
    rmSync(run.daemonLogs, { recursive: true, force: true });
  }
  return { job, outcome, seconds: (performance.now() - startedMs) / 1000, cpuSeconds: run.cpuSeconds };
}

/** Returns the folder that keeps the daemon logs of a job that has failed. */
export function daemonLogsOf(job: Job, outputFolder: string): string {
  return join(outputFolder, `${job.id}.daemons`);
}

class JobRun {
  readonly logFile: string;
  readonly daemonLogs: string;
  readonly cleanupFailures: Outcome[] = [];
  cpuSeconds: number | undefined;
  readonly #job: Job;
  readonly #context: JobContext;
  readonly #timeout: AbortSignal;
  readonly #reportFile: string;
  #last: ChildResult | undefined;

  constructor(job: Job, context: JobContext) {
    this.logFile = join(context.outputFolder, `${job.id}.log`);
    this.daemonLogs = daemonLogsOf(job, context.outputFolder);
    this.#job = job;
    this.#context = context;
    this.#timeout = AbortSignal.timeout(context.timeoutMs);
    this.#reportFile = join(context.outputFolder, `${job.id}.json`);
  }

  async outcome(): Promise<Outcome> {
    const { id } = this.#job;
    const counted = await this.#count();
    const { error, output = '' } = this.#last ?? {};
    if (this.#timeout.aborted) {
      const message = `timed out after ${this.#context.timeoutMs / 1000} s\n${output}`;
      return mergeOutcomes([counted ?? EMPTY_OUTCOME, failedOutcome(id, message)]);
    }
    // A job never passes without a report, without a test, or with a bad exit code.
    const { passed, failures, skipped } = counted ?? EMPTY_OUTCOME;
    const isEmpty = passed + skipped.length === 0;
    const problem = error ?? (isEmpty ? 'no test was reported' : undefined);
    return failures.length === 0 && problem !== undefined
      ? mergeOutcomes([counted ?? EMPTY_OUTCOME, failedOutcome(id, `${problem}\n${output}`)])
      : (counted ?? EMPTY_OUTCOME);
  }

  async #count(): Promise<Outcome | undefined> {
    const { id, runner } = this.#job;
    const { root } = this.#context;
    switch (runner.kind) {
      case 'command':
        return (await this.#run(runner.argv)).error === undefined
          ? { ...EMPTY_OUTCOME, passed: 1 }
          : undefined;
      case 'counting':
        return countedOutcome(id, (await this.#run(runner.argv)).output);
      case 'vitest':
        return this.#countVitest(runner);
      case 'playwright': {
        const files = runner.files.map((file) => join(root, file));
        await this.#run([...runner.argv, '--reporter=line,json', ...files], runner.cwd);
        const report = this.#readReport() as PlaywrightReport | undefined;
        return report && playwrightOutcome(id, root, report, (path) => readFileSync(path, 'utf8'));
      }
    }
  }

  async #countVitest({
    config,
    files,
    prefix = [],
  }: Runner & { kind: 'vitest' }): Promise<Outcome | undefined> {
    const { id } = this.#job;
    const vitest = async (paths: readonly string[]): Promise<VitestReport | undefined> => {
      const reporters = [
        `--reporter=${this.#context.isVerbose ? 'verbose' : 'dot'}`,
        `--reporter=${REPORTER}`,
      ];
      // Absolute paths, because vitest takes a relative one as a substring of other paths.
      const absolute = paths.map((path) => join(this.#context.root, path));
      await this.#run([...prefix, 'vitest', 'run', '--config', config, ...reporters, ...absolute], '.', {
        // Only labs use the list, and that of the unit tests is long.
        SKEP_TEST_FILES: mayStartLab(this.#job) ? JSON.stringify(absolute) : undefined,
      });
      return this.#readReport() as VitestReport | undefined;
    };
    const first = await vitest(files);
    const reruns = first === undefined || this.#signal().aborted ? [] : crashedFiles(first);
    if (first === undefined || reruns.length === 0) {
      return first && vitestOutcome(id, files, first);
    }
    const second = await vitest(reruns);
    return { ...vitestOutcome(id, files, second === undefined ? first : withRerun(first, second)), reruns };
  }

  async #run(argv: readonly string[], cwd = '.', moreEnv: NodeJS.ProcessEnv = {}): Promise<ChildResult> {
    const { root, env, isVerbose } = this.#context;
    rmSync(this.#reportFile, { force: true });
    const reportEnv = { SKEP_TEST_REPORT: this.#reportFile, PLAYWRIGHT_JSON_OUTPUT_FILE: this.#reportFile };
    const scope = TestScope.create(this.daemonLogs);
    const result = await runChild(argv, {
      cwd: join(root, cwd),
      env: { ...env, ...scope.environment, ...this.#job.env, ...moreEnv, ...reportEnv },
      logFile: this.logFile,
      cgroup: scope.cgroup,
      isVerbose: isVerbose || this.#job.printsReport === true,
      nice: niceOf(this.#job),
      signal: this.#signal(),
    });
    await scope.remove().catch((error: unknown) => {
      this.cleanupFailures.push(failedOutcome(`${this.#job.id} > cleanup`, errorMessage(error)));
    });
    this.#last = result;
    if (result.cpuSeconds !== undefined) {
      this.cpuSeconds = (this.cpuSeconds ?? 0) + result.cpuSeconds;
    }
    return result;
  }

  #signal(): AbortSignal {
    return AbortSignal.any([this.#context.signal, this.#timeout]);
  }

  #readReport(): unknown {
    return existsSync(this.#reportFile) ? JSON.parse(readFileSync(this.#reportFile, 'utf8')) : undefined;
  }
}
