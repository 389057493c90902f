import { expect, test } from 'vitest';

import { playwrightOutcome } from './playwright-outcome.ts';

const spec = (status: 'expected' | 'unexpected' | 'flaky' | 'skipped', message?: string) => ({
  title: status,
  file: 'a.spec.ts',
  line: 7,
  tests: [{ status, results: [{ duration: 500, errors: message === undefined ? [] : [{ message }] }] }],
});

test('counts nested suites, and takes a pass on a retry as a failure', () => {
  const nested = { specs: [spec('unexpected', 'not visible'), spec('flaky', 'first try'), spec('skipped')] };
  const report = {
    config: { rootDir: '/repo/tests/e2e' },
    errors: [{ message: 'worker ended' }],
    suites: [{ specs: [spec('expected')], suites: [nested] }],
  };
  expect(playwrightOutcome('e2e', '/repo', report)).toEqual({
    passed: 1,
    failures: [
      { name: 'tests/e2e/a.spec.ts:7 > unexpected', message: 'not visible' },
      { name: 'tests/e2e/a.spec.ts:7 > flaky', message: 'first try' },
      { name: 'e2e > unhandled error', message: 'worker ended' },
    ],
    skipped: [{ file: 'tests/e2e/a.spec.ts', name: 'skipped' }],
    reruns: [],
    fileTimes: [{ file: 'tests/e2e/a.spec.ts', seconds: 2 }],
  });
});
