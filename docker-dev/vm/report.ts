/** Room on the disk that the machine writes its report to. */
export const REPORT_BYTES = 4 * 1024 * 1024;

export interface TestOutcome {
  readonly exitCode: number;
  readonly passed: number;
  readonly failed: number;
  /** Tests that ran in none of the boots. */
  readonly skipped: number;
}

interface VitestReport {
  readonly numPassedTests: number;
  readonly numFailedTests: number;
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly assertionResults: readonly { readonly fullName: string; readonly status: string }[];
  }[];
}

/**
 * Reads the report disk: the exit code on the first line, vitest's JSON for each time that the machine has run, a line
 * each, zeros to the end. Undefined when the machine never wrote it. A run that failed without saying how counts as one
 * failure.
 */
export function readReport(disk: Buffer): TestOutcome | undefined {
  const end = disk.indexOf(0);
  const [first = '', ...lines] = disk
    .subarray(0, end === -1 ? disk.length : end)
    .toString('utf8')
    .split('\n');
  const exitCode = Number(first);
  if (first === '' || lines.length === 0 || !Number.isInteger(exitCode)) {
    return undefined;
  }
  const reports = lines.map(parseReport);
  const passed = reports.reduce((sum, { numPassedTests }) => sum + numPassedTests, 0);
  const failed = reports.reduce((sum, report) => sum + failuresIn(report), 0);
  return {
    exitCode,
    passed,
    failed: failed === 0 && exitCode !== 0 ? 1 : failed,
    skipped: countSkipped(reports),
  };
}

/** A file that continues after a reboot skips one part of its tests in each boot. */
function countSkipped(reports: readonly VitestReport[]): number {
  const tests = reports
    .flatMap(({ testResults }) => testResults)
    .flatMap(({ name, assertionResults }) =>
      assertionResults.map(({ fullName, status }) => ({ id: `${name} ${fullName}`, status })),
    );
  const byTest = Map.groupBy(tests, ({ id }) => id);
  return [...byTest.values()].filter((runs) => runs.every(({ status }) => status === 'skipped')).length;
}

/** A file that could not be loaded has no tests that could fail. */
function failuresIn({ numFailedTests, testResults }: VitestReport): number {
  const broken = testResults.filter(
    ({ status, assertionResults }) => status === 'failed' && assertionResults.length === 0,
  );
  return numFailedTests + broken.length;
}

function parseReport(json: string): VitestReport {
  try {
    return JSON.parse(json) as VitestReport;
  } catch {
    return { numPassedTests: 0, numFailedTests: 0, testResults: [] };
  }
}
