import { expect, test } from 'vitest';

import { readReport } from './report.ts';

function disk(text: string): Buffer {
  return Buffer.concat([Buffer.from(text), Buffer.alloc(1000)]);
}

const report = (passed: number, failed: number, files: readonly object[] = []): string =>
  JSON.stringify({ numPassedTests: passed, numFailedTests: failed, testResults: files });

test("reads the counts from vitest's report", () => {
  expect(readReport(disk(`0\n${report(12, 0)}`))).toEqual({ exitCode: 0, passed: 12, failed: 0, skipped: 0 });
  expect(readReport(disk(`1\n${report(10, 2)}`))).toEqual({ exitCode: 1, passed: 10, failed: 2, skipped: 0 });
});

test('sums the results of all boots', () => {
  expect(readReport(disk(`1\n${report(3, 0)}\n${report(2, 1)}\n`))).toEqual({
    exitCode: 1,
    passed: 5,
    failed: 1,
    skipped: 0,
  });
});

test('a file that could not be loaded counts as one failure', () => {
  const broken = { status: 'failed', assertionResults: [] };
  const failed = { status: 'failed', assertionResults: [{}] };
  expect(readReport(disk(`1\n${report(3, 1, [broken, failed])}`))).toMatchObject({ failed: 2 });
});

test('a non-zero exit code without a failed test counts as one failure', () => {
  expect(readReport(disk(`1\n${report(3, 0)}`))).toEqual({ exitCode: 1, passed: 3, failed: 1, skipped: 0 });
  expect(readReport(disk('127\n'))).toEqual({ exitCode: 127, passed: 0, failed: 1, skipped: 0 });
});

test('returns no report if the guest did not write one', () => {
  expect(readReport(Buffer.alloc(1000))).toBeUndefined();
  expect(readReport(disk('half a line'))).toBeUndefined();
});

test('a test counts as skipped only if it ran in no boot', () => {
  const boot = (before: string, after: string): string =>
    report(1, 0, [
      {
        name: 'reboot.itest.ts',
        status: 'passed',
        assertionResults: [
          { fullName: 'before', status: before },
          { fullName: 'after', status: after },
          { fullName: 'never', status: 'skipped' },
        ],
      },
    ]);
  const boots = `${boot('passed', 'skipped')}\n${boot('skipped', 'passed')}`;
  expect(readReport(disk(`0\n${boots}`))).toMatchObject({ passed: 2, skipped: 1 });
});
