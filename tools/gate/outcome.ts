/** A failed test, check or job. */
export interface Failure {
  readonly name: string;
  readonly message: string;
}

export interface SkippedTest {
  readonly file: string;
  readonly name: string;
}

/** The time that the tests and hooks of one file took. */
export interface FileTime {
  readonly file: string;
  readonly seconds: number;
}

/** What one job, or a whole run, found. */
export interface Outcome {
  readonly passed: number;
  readonly failures: readonly Failure[];
  readonly skipped: readonly SkippedTest[];
  /** Test files whose process crashed and that ran a second time. */
  readonly reruns: readonly string[];
  readonly fileTimes: readonly FileTime[];
}

export const EMPTY_OUTCOME: Outcome = { passed: 0, failures: [], skipped: [], reruns: [], fileTimes: [] };

export function mergeOutcomes(outcomes: readonly Partial<Outcome>[]): Outcome {
  return {
    passed: outcomes.reduce((sum, { passed = 0 }) => sum + passed, 0),
    failures: outcomes.flatMap(({ failures = [] }) => failures),
    skipped: outcomes.flatMap(({ skipped = [] }) => skipped),
    reruns: outcomes.flatMap(({ reruns = [] }) => reruns),
    fileTimes: outcomes.flatMap(({ fileTimes = [] }) => fileTimes),
  };
}

export function failedOutcome(name: string, message: string): Outcome {
  return { ...EMPTY_OUTCOME, failures: [{ name, message }] };
}

/** Parses the last `N passed, N failed, N skipped` line of a program's output. */
export function countedOutcome(name: string, output: string): Outcome {
  const counts = [...output.matchAll(/^(\d+) passed, (\d+) failed, (\d+) skipped\r?$/gm)].at(-1);
  if (counts === undefined) {
    return failedOutcome(name, `the output has no line with test counts\n${output}`);
  }
  const [passed = 0, failed = 0, skipped = 0] = counts.slice(1).map(Number);
  const nth = (index: number, count: number): string => `test ${index + 1} of ${count}`;
  return {
    ...EMPTY_OUTCOME,
    passed,
    failures: Array.from({ length: failed }, (_, index) => ({
      name: `${name} > failed ${nth(index, failed)}`,
      message: index === 0 ? output : '',
    })),
    skipped: Array.from({ length: skipped }, (_, index) => ({
      file: name,
      name: `skipped ${nth(index, skipped)}`,
    })),
  };
}
