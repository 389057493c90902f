import { setImmediate as tick } from 'node:timers/promises';

import { expect, test } from 'vitest';

import type { Job, Load } from './job.ts';
import { EMPTY_OUTCOME, failedOutcome } from './outcome.ts';
import { runQueue } from './run-queue.ts';
import { capacityOf, niceOf } from './scheduler.ts';
import { testJob } from './testing/test-job.ts';

const many = (load: Load, count: number) =>
  Array.from({ length: count }, (_, index) => testJob(`${load}${index}`, { load }));

/** Runs jobs that end at once, and records which were running whenever one started. */
async function simulate(
  jobs: readonly Job[],
  { failing = '', abortAfter = '', capacity = capacityOf(2, 4) } = {},
) {
  const running = new Set<Job>();
  const snapshots: Job[][] = [];
  const interruption = new AbortController();
  const results = await runQueue(jobs, {
    capacity,
    signal: interruption.signal,
    onResult: ({ job }) => {
      if (job.id === abortAfter) {
        interruption.abort();
      }
    },
    run: async (job) => {
      running.add(job);
      snapshots.push([...running.values()]);
      await tick();
      running.delete(job);
      const outcome = job.id === failing ? failedOutcome(job.id, 'broken') : EMPTY_OUTCOME;
      return { job, outcome, seconds: 1, cpuSeconds: 1 };
    },
  });
  const maxRunning = (...loads: Load[]) =>
    Math.max(...snapshots.map((snapshot) => snapshot.filter(({ load }) => loads.includes(load)).length));
  return {
    results,
    snapshots,
    most: maxRunning,
    started: snapshots.map((snapshot) => snapshot.at(-1)?.id),
  };
}

test('fills the capacity for each kind of load, and never exceeds it', async () => {
  const {
    results,
    most: maxRunning,
    snapshots,
  } = await simulate([...many('cluster', 6), ...many('normal', 6), ...many('background', 2)]);
  expect(results).toHaveLength(14);
  expect([maxRunning('cluster'), maxRunning('cluster', 'normal')]).toEqual([2, 4]);
  expect(snapshots[4]?.map(({ id }) => id)).toEqual([
    'cluster0',
    'cluster1',
    'normal0',
    'normal1',
    'background0',
  ]);
});

test('background jobs use all CPUs when nothing else runs', async () => {
  expect((await simulate(many('background', 5))).most('background')).toBe(2);
});

test('an exclusive job runs alone', async () => {
  const { snapshots } = await simulate([
    ...many('normal', 2),
    ...many('exclusive', 2),
    ...many('background', 3),
  ]);
  const withExclusive = snapshots.filter((snapshot) => snapshot.some(({ load }) => load === 'exclusive'));
  expect(withExclusive.map(({ length }) => length)).toEqual([1, 1]);
});

test('a job waits for what it needs, and later jobs start meanwhile', async () => {
  const { started } = await simulate([
    testJob('build'),
    testJob('lab', { needs: ['build'] }),
    testJob('unit'),
  ]);
  expect(started).toEqual(['build', 'unit', 'lab']);
});

test('a job runs after another if that is in the queue, also if it fails', async () => {
  const lint = testJob('lint', { after: ['build'] });
  expect((await simulate([lint, testJob('build')], { failing: 'build' })).started).toEqual(['build', 'lint']);
  expect((await simulate([lint])).started).toEqual(['lint']);
});

test('a job fails without running if its dependency failed', async () => {
  const jobs = [testJob('build'), testJob('lab', { needs: ['build'] }), testJob('after', { needs: ['lab'] })];
  const { started, results } = await simulate(jobs, { failing: 'build' });
  expect(started).toEqual(['build']);
  expect(results.flatMap(({ outcome }) => outcome.failures.map(({ message }) => message))).toEqual([
    'broken',
    'did not run, because build failed',
    'did not run, because lab failed',
  ]);
});

test('no job starts after an interruption', async () => {
  const { started } = await simulate(many('normal', 3), {
    abortAfter: 'normal0',
    capacity: capacityOf(2, 1),
  });
  expect(started).toEqual(['normal0']);
});

test('the CPU share of a job follows its number of processes', () => {
  const jobs = [testJob('one'), testJob('four', { processes: 4 }), testJob('idle', { load: 'background' })];
  expect(jobs.map(niceOf)).toEqual([0, -6, 10]);
});
