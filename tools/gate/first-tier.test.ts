import { expect, test } from 'vitest';

import { isUnitTest } from './changed.ts';
import { LISTED_FILES, formatLeftOut } from './first-tier.ts';
import { filesOf } from './job.ts';
import { listFiles } from './repository.ts';
import { planJobs, type Mode } from './steps.ts';

const files = listFiles();
const planned = (mode: Mode, all = files) => planJobs(mode, all, 1).flatMap(filesOf).toSorted();

test('has all unit tests and every listed file', () => {
  expect(planned('test')).toEqual([...files.filter(isUnitTest), ...LISTED_FILES].toSorted());
});

test('has the static checks of the full tier', () => {
  const checks = (mode: Mode) => planJobs(mode, files, 1).filter(({ step }) => step === 'static');
  expect(checks('test')).toEqual(checks('full'));
});

test('has no test job without files, which would run them all', () => {
  const jobs = planJobs('test', files, 1).filter(({ runner }) => 'files' in runner);
  expect(jobs.filter((job) => filesOf(job).length === 0)).toEqual([]);
});

test.each([
  'tests/integration/new.itest.ts',
  'apps/console/test/browser/new.spec.ts',
  'tests/e2e/new.spec.ts',
])('leaves %s to the full tier', (file) => {
  expect(planned('test', [...files, file])).not.toContain(file);
  expect(planned('full', [...files, file])).toContain(file);
});

test('counts the tests that it leaves out, but no hooks or groups', () => {
  const sources = [
    "test('a');\n  test.each([1, 2])('b');",
    "test.describe('c');\ntest.beforeAll();\n  it('d');",
  ];
  expect(formatLeftOut(sources)).toMatch(/at least 3 tests in 2 files.*npm run test:full/);
});
