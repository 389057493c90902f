/** Size of the disk that the guest writes its report to. */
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
 * Parses the report disk: the exit code on the first line, one line of vitest JSON per boot, then zeros. Returns
 * undefined if the guest wrote nothing. A non-zero exit code without a failed test counts as one failure.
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

/** A file that failed to load has no tests, so it counts as one failure. */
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
