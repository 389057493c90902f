import { describe, expect, test } from 'vitest';

import { unwrap } from '@skep/kernel';

import { affectedJobs, isTestFile, isUnitTest } from './changed.ts';
import { filesOf, type Job } from './job.ts';
import { listFiles, readDependencies } from './repository.ts';
import { selectJobs, withDependencies } from './selection.ts';
import { planJobs, stepsOf } from './steps.ts';

const files = listFiles();
const gate = planJobs('full', files, 5_000_000);
const ids = (jobs: readonly Job[]) => jobs.map(({ id }) => id);
const steps = (jobs: readonly Job[]) => [...new Set(jobs.map(({ step }) => step))].toSorted();

describe('the plan', () => {
  test('of the full tier has every test file exactly once, except the chaos tests of a soak run', () => {
    const chaos = unwrap(selectJobs(planJobs('soak', files, 1), ['chaos', 'releases'])).flatMap(filesOf);
    expect(chaos).toEqual(['tests/chaos/chaos.itest.ts', 'tests/chaos/releases/releases.itest.ts']);
    expect([...gate.flatMap(filesOf), ...chaos].toSorted()).toEqual(files.filter(isTestFile));
  });

  test.each(['test', 'full', 'soak'] as const)(
    'of %s has jobs for every step, with unique ids and known needs',
    (mode) => {
      const jobs = planJobs(mode, files, 1);
      expect(steps(jobs)).toEqual(stepsOf(mode).toSorted());
      expect(ids(jobs)).toEqual([...new Set(ids(jobs))]);
      expect(ids(jobs)).toEqual(expect.arrayContaining(jobs.flatMap(({ needs }) => needs)));
    },
  );

  test('of check needs neither a build nor root', () => {
    const others = planJobs('check', files, 1).filter(({ step }) => step !== 'static');
    expect(ids(others)).toEqual(['generate', 'unit-tests']);
  });

  test('includes an integration test in a new folder', () => {
    expect(planJobs('full', ['libs/new/src/a.itest.ts'], 1).flatMap(filesOf)).toEqual([
      'libs/new/src/a.itest.ts',
    ]);
  });

  test('splits the tests of the console into jobs that run one after the other', () => {
    const jobs = gate.filter(({ step }) => step === 'console');
    expect(jobs.length).toBeGreaterThan(1);
    jobs.forEach(({ after }, index) => expect(after).toEqual(ids(jobs.slice(0, index))));
  });

  test('has fixed simulator seeds in the gate, and fresh ones in a soak run', () => {
    expect(JSON.stringify(gate)).not.toContain('--from=5000000');
    expect(JSON.stringify(planJobs('soak', files, 5_000_000))).toContain('--from=5000000');
  });

  test('divides the seeds of a soak run without a gap or an overlap', () => {
    const ranges = JSON.stringify(planJobs('soak', files, 7)).matchAll(
      /--world=raft","--from=(\d+)","--seeds=1000"/g,
    );
    expect([...ranges].map(([, from]) => Number(from))).toEqual([7, 1007, 2007, 3007, 4007]);
  });
});

describe('a target', () => {
  const select = (...targets: string[]) => withDependencies(gate, unwrap(selectJobs(gate, targets)));

  test('selects a step or a job, and adds only its dependencies', () => {
    expect(steps(select('engine'))).toEqual(['engine']);
    expect(ids(select('lint', 'e2e'))).toEqual([
      'generate',
      'programs',
      'lint',
      'e2e-console',
      'e2e-data',
      'e2e-health',
      'e2e-manager-loss',
    ]);
  });

  test('names a path, and reduces a job to the files below it', () => {
    expect(select('./tests/integration/api').flatMap(filesOf)).toEqual(['tests/integration/api.itest.ts']);
    expect(select('libs/raft/').flatMap(filesOf)).toEqual(
      files.filter((file) => isTestFile(file) && file.startsWith('libs/raft/')),
    );
  });

  test('that matches nothing is an error, even if another one does', () => {
    expect(() => select('unit', 'engin')).toThrow(/"engin" matches no step.*engine/);
  });
});

describe('--changed', () => {
  const dependencies = readDependencies(files);
  const affected = (...paths: string[]) => affectedJobs(gate, paths, dependencies);
  const integrationFiles = (jobs: readonly Job[]) =>
    jobs.flatMap(filesOf).filter((file) => !isUnitTest(file));

  test('selects nothing without a change', () => {
    expect(affected()).toEqual([]);
  });

  test('selects a changed test file alone, with the checks of the whole repository', () => {
    const jobs = affected('tests/integration/api.itest.ts');
    expect(integrationFiles(jobs)).toEqual(['tests/integration/api.itest.ts']);
    expect(steps(jobs)).toEqual(['cluster', 'managers', 'static', 'unit']);
    expect(jobs.flatMap(filesOf)).toContain('tools/tidy.test.ts');
  });

  test('follows a library to the programs that bundle it', () => {
    const jobs = affected('libs/raft/src/index.ts');
    expect(steps(jobs)).toEqual([
      'cluster',
      'compatibility',
      'docker',
      'e2e',
      'host',
      'managers',
      'packaging',
      'simulation',
      'static',
      'unit',
    ]);
    expect(jobs.flatMap(filesOf)).toContain('apps/manager/test/api.test.ts');
    expect(jobs.flatMap(filesOf)).not.toContain('libs/kernel/src/ip.test.ts');
  });

  test('selects the browser tests, and no cluster test, for the console', () => {
    expect(steps(affected('apps/console/components/cluster/use-explanations.ts'))).toEqual([
      'console',
      'e2e',
      'managers',
      'packaging',
      'static',
      'unit',
    ]);
  });

  test('selects the tests that read a changed page', () => {
    expect(affected('docs/reference/compose.md').flatMap(filesOf)).toContain(
      'libs/compose/src/shape/key-table.test.ts',
    );
    expect(integrationFiles(affected('docs/reference/compose.md'))).toEqual([]);
    expect(integrationFiles(affected('docs/clients.md'))).toContain('tests/integration/api.itest.ts');
    expect(integrationFiles(affected('docs/getting-started.md'))).toEqual([
      'tests/integration/tutorial.itest.ts',
    ]);
  });

  test.each(['package-lock.json', 'tools/bundle.mjs', 'prisma/schema.prisma'])(
    'selects everything for %s',
    (path) => {
      expect(affected(path)).toEqual(gate);
    },
  );
});
