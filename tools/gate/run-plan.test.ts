import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, onTestFinished, test } from 'vitest';

import { unwrap } from '@skep/kernel';

import { filesOf, type Job } from './job.ts';
import { parseOptions } from './options.ts';
import { EMPTY_OUTCOME, failedOutcome } from './outcome.ts';
import { planContinuation, planNewRun } from './run-plan.ts';
import { formatRunState, obsoleteRuns, withResult, type RunRecord } from './run-record.ts';
import { RunStore } from './run-store.ts';

const FILES = ['libs/oci/a.itest.ts', 'libs/oci/b.itest.ts', 'tests/integration/c.itest.ts'];
const checkout = (runs: RunRecord[], files = FILES) => ({
  files,
  runs,
  dependencies: { workspaces: new Map(), readsRepository: () => false },
});
const start = (targets: string, ...runs: RunRecord[]) =>
  planNewRun('soak', { targets: targets.split(' '), seed: 4711 }, checkout(runs)).run;
const proceed = (line: string, runs: RunRecord[], files = FILES) =>
  planContinuation(unwrap(parseOptions('soak', line.split(' '))), checkout(runs, files));
const ids = ({ jobs }: { jobs: readonly Job[] }) => jobs.map(({ id }) => id);

function finish(run: RunRecord, passes: Record<string, boolean>, commit = 'aaaa') {
  return run.jobs
    .filter(({ id }) => id in passes)
    .map((job) => ({
      job,
      outcome: passes[job.id] === true ? EMPTY_OUTCOME : failedOutcome(job.id, 'broken'),
    }))
    .reduce((record, result) => withResult(record, { ...result, seconds: 1, cpuSeconds: 1, commit }), run);
}

const long = finish(start('images cluster seeds-raft-1 seeds-ca-1'), {
  generate: true,
  programs: true,
  'seeds-ca-1': true,
  'seeds-raft-1': false,
  images: false,
});

describe('a continued run', () => {
  test.each([
    ['--failed', ['seeds-raft-1', 'images']],
    ['--resume', ['generate', 'programs', 'cluster-c']],
    ['--failed --resume', ['generate', 'programs', 'seeds-raft-1', 'cluster-c', 'images']],
    ['--failed simulation', ['seeds-raft-1']],
  ])('starts these jobs with %s', (line, expected) => {
    expect(ids(proceed(line, [long]))).toEqual(expected);
  });

  test('repeats a job with its seed and all of its files', () => {
    expect(JSON.stringify(proceed('--failed', [long]).jobs)).toContain('--from=4711');
    expect(proceed('--failed libs/oci/a', [long]).jobs.flatMap(filesOf)).toEqual(FILES.slice(0, 2));
  });

  test('is the last one with such jobs, also after shorter runs', () => {
    const short = finish(start('libs/oci/a', long), { images: true });
    expect(obsoleteRuns([long], short)).toEqual([]);
    expect(proceed('--failed', [short, long]).run.number).toBe(long.number);
  });

  test('does not count a test file as passed that was added since', () => {
    const passed = finish(start('images'), { images: true });
    expect(ids(proceed('--resume', [passed]))).toEqual([]);
    expect(ids(proceed('--resume', [passed], [...FILES, 'libs/oci/new.itest.ts']))).toEqual(['images']);
  });

  test('ignores a run whose test file was removed', () => {
    const short = finish(start('libs/oci/a', long), { images: false });
    expect(proceed('--failed', [short, long], FILES.slice(1)).run.number).toBe(long.number);
  });

  test('names the commit of each result, and the remaining work', () => {
    expect(formatRunState(finish(long, { images: true }, 'bbbb'), 'npm run soak')).toEqual([
      'Results from aaaa: generate, programs, seeds-raft-1, seeds-ca-1',
      'Results from bbbb: images',
      'Failed: seeds-raft-1. Repeat with "npm run soak -- --failed".',
      'Not run: cluster-c. Continue with "npm run soak -- --resume".',
    ]);
  });

  test('is an error without an earlier run', () => {
    expect(() => proceed('--failed', [])).toThrow('no run to continue: start one with "npm run soak"');
  });
});

test('a run is obsolete once a later one has repeated all of its jobs', () => {
  const first = finish(start('images'), { images: false });
  expect(obsoleteRuns([first], start('images', first))).toEqual([]);
  expect(obsoleteRuns([first], finish(start('images', first), { images: true }))).toEqual([first]);
});

test('of many runs, only old ones that have passed are obsolete', () => {
  const passed = finish(start('images'), { images: true });
  expect(obsoleteRuns([...Array.from({ length: 11 }, () => passed), long], start('cluster'))).toEqual([
    passed,
  ]);
});

test.each([
  ['tests/integration/c', 'npm run test:full -- tests/integration/c'],
  ['vm', 'npm run soak -- vm'],
])('npm test names the command that runs %s', (target, command) => {
  expect(() => planNewRun('test', { targets: [target], seed: 1 }, checkout([]))).toThrow(command);
});

test('the store lists runs newest first, and names a damaged record', () => {
  const folder = mkdtempSync(join(tmpdir(), 'skep-runs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const store = new RunStore(join(folder, 'soak'));
  expect(store.list()).toEqual([]);
  const runs = [10, 9, 1].map((number) => ({ ...long, number }));
  runs.forEach((run) => store.save(run));
  expect(store.list()).toEqual(runs);
  writeFileSync(join(store.folderOf(long), 'run.json'), '{"number":');
  expect(() => store.list()).toThrow(/1\/run\.json is not a readable record/);
});
