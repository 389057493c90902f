import { expect, test } from 'vitest';

import { playwrightOutcome } from './playwright-outcome.ts';

const spec = (
  status: 'expected' | 'unexpected' | 'flaky' | 'skipped',
  message?: string,
  attachments: { name: string; path: string }[] = [],
) => ({
  title: status,
  file: 'a.spec.ts',
  line: 7,
  tests: [
    { status, results: [{ duration: 500, errors: message === undefined ? [] : [{ message }], attachments }] },
  ],
});

test('counts nested suites, and treats a pass on a retry as a failure', () => {
  const nested = { specs: [spec('unexpected', 'not visible'), spec('flaky', 'first try'), spec('skipped')] };
  const report = {
    config: { rootDir: '/repo/tests/e2e' },
    errors: [{ message: 'worker ended' }],
    suites: [{ specs: [spec('expected')], suites: [nested] }],
  };
  expect(playwrightOutcome('e2e', '/repo', report, () => '')).toEqual({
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

test('adds the main content of the page to a failure', () => {
  const failed = spec('unexpected', 'not visible', [{ name: 'error-context', path: '/context' }]);
  const report = { config: { rootDir: '/repo' }, errors: [], specs: [failed] };
  const context =
    '```yaml\n- navigation:\n  - link "Home"\n- main:\n  - heading "Not found"\n```\n\n# Test source\n';
  const { failures } = playwrightOutcome('e2e', '/repo', report, () => context);
  expect(failures[0]?.message).toBe('not visible\nThe page showed:\n- main:\n  - heading "Not found"');
});
