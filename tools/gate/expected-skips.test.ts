import { expect, test } from 'vitest';

import { failUnexpectedSkips, formatSkips, skipReason, type Machine } from './expected-skips.ts';
import { EMPTY_OUTCOME, type SkippedTest } from './outcome.ts';
import { formatCounts } from './summary.ts';

const machine: Machine = { isRoot: true, hasAppArmor: false, hasCgroupV1: true, hasProgram: () => true };
const apparmor = { file: 'agent/src/engine/apparmor.itest.ts', name: 'with AppArmor > denies' };
const client = { file: 'agent/src/docker-api/integration/docker-py.itest.ts', name: 'docker-py > runs' };
const isExpected = (skipped: SkippedTest) => skipReason(skipped, machine) !== undefined;

test('an expected skip is counted and explained, and any other skip is a failure', () => {
  const outcome = failUnexpectedSkips(
    { ...EMPTY_OUTCOME, passed: 5, skipped: [apparmor, client] },
    isExpected,
  );
  expect(formatCounts(outcome)).toBe('5 passed, 1 failed, 1 skipped');
  expect(outcome.failures[0]?.name).toBe(`${client.file} > docker-py > runs`);
  expect(formatSkips(outcome.skipped, machine)).toEqual([
    `SKIPPED 1 in ${apparmor.file}: the kernel has no AppArmor: npm run soak -- vm`,
  ]);
});

test('a skip is expected only on a machine that cannot run the test', () => {
  expect(skipReason(apparmor, { ...machine, hasAppArmor: true })).toBeUndefined();
  const promtool = { file: 'apps/manager/test/monitoring-files.test.ts', name: 'promtool' };
  expect(skipReason(promtool, machine)).toBeUndefined();
  expect(skipReason(promtool, { ...machine, hasProgram: () => false })).toBe('promtool is not installed');
});

test('tests skipped by a failed hook are not counted as additional failures', () => {
  const failed = {
    ...EMPTY_OUTCOME,
    failures: [{ name: client.file, message: 'beforeAll' }],
    skipped: [client],
  };
  expect(failUnexpectedSkips(failed, isExpected)).toEqual(failed);
});
