import { failedOutcome, mergeOutcomes, type Outcome } from './outcome.ts';

interface TestReport {
  readonly name: string;
  readonly state: 'passed' | 'failed' | 'skipped' | 'pending';
  readonly errors: readonly string[];
}

export interface FileReport {
  readonly file: string;
  readonly seconds: number;
  /** False when the worker process ended before the file did. */
  readonly isFinished: boolean;
  /** Errors of imports and of `beforeAll` and `afterAll` hooks. */
  readonly errors: readonly string[];
  readonly tests: readonly TestReport[];
}

export interface VitestReport {
  readonly files: readonly FileReport[];
  /** Errors that belong to no test, such as unhandled rejections and crashes of workers. */
  readonly errors: readonly string[];
}

const isWorkerCrash = (error: string): boolean => error.includes('Worker exited unexpectedly');

const hasFailure = ({ errors, tests }: FileReport): boolean =>
  errors.length > 0 || tests.some(({ state }) => state === 'failed');

/** Returns the files that may run again: their process crashed, and none of their tests had failed before that. */
export function crashedFiles({ files, errors }: VitestReport): readonly string[] {
  return errors.some(isWorkerCrash)
    ? files.filter((file) => !file.isFinished && !hasFailure(file)).map(({ file }) => file)
    : [];
}

/** Returns `first` with the results of its crashed files replaced by those of their second run. */
export function withRerun(first: VitestReport, second: VitestReport): VitestReport {
  const crashed = crashedFiles(first);
  return {
    files: [...first.files.filter(({ file }) => !crashed.includes(file)), ...second.files],
    errors: [...first.errors.filter((error) => !isWorkerCrash(error)), ...second.errors],
  };
}

/** Counts a report. Each of the `requested` files must be in it. */
export function vitestOutcome(name: string, requested: readonly string[], report: VitestReport): Outcome {
  const reported = new Set(report.files.map(({ file }) => file));
  const hasUnfinishedFile = report.files.some(({ isFinished }) => !isFinished);
  return mergeOutcomes([
    ...report.files.map(fileOutcome),
    ...requested
      .filter((file) => !reported.has(file))
      .map((file) => failedOutcome(file, 'the file did not run')),
    ...report.errors
      // The unfinished file is the failure that names this crash.
      .filter((error) => !(isWorkerCrash(error) && hasUnfinishedFile))
      .map((error) => failedOutcome(`${name} > unhandled error`, error)),
  ]);
}

function fileOutcome({ file, seconds, isFinished, errors, tests }: FileReport): Partial<Outcome> {
  const inState = (expected: TestReport['state']): readonly TestReport[] =>
    tests.filter(({ state }) => state === expected);
  const fileErrors = isFinished ? errors : [...errors, 'the test process crashed'];
  return {
    passed: inState('passed').length,
    failures: [
      ...inState('failed').map((test) => ({
        name: `${file} > ${test.name}`,
        message: test.errors.join('\n'),
      })),
      ...(fileErrors.length > 0 ? [{ name: file, message: fileErrors.join('\n') }] : []),
    ],
    skipped: inState('skipped').map(({ name }) => ({ file, name })),
    fileTimes: [{ file, seconds }],
  };
}
