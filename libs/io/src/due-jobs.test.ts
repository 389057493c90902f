import { ManualClock } from '@skep/kernel';
import { expect, test } from 'vitest';

import { DueJobs } from './due-jobs.ts';

/** A manual event loop. `poll` runs the callbacks that were queued before the call. */
function manualLoop(): { jobs: DueJobs; clock: ManualClock; tick: () => void } {
  const clock = new ManualClock();
  let callbacks: (() => void)[] = [];
  const jobs = new DueJobs({
    afterPoll: (run) => callbacks.push(run),
    nowMs: () => clock.monotonicMs(),
  });
  const tick = (): void => {
    const due = callbacks;
    callbacks = [];
    due.forEach((run) => {
      run();
    });
  };
  return { jobs, clock, tick };
}

test('runs jobs in order, batches short ones and yields after a long one', () => {
  const { jobs, clock, tick } = manualLoop();
  const done: string[] = [];
  for (const [name, ms] of [
    ['a', 1],
    ['b', 1],
    ['c', 20],
    ['d', 20],
    ['e', 1],
  ] as const) {
    jobs.add(() => {
      done.push(name);
      clock.advance(ms);
    });
  }
  tick();
  expect(done.join('')).toBe('abc');
  jobs.add(() => done.push('f'));
  tick();
  expect(done.join('')).toBe('abcd');
  tick();
  expect(done.join('')).toBe('abcdef');
});

test('skips a cancelled job without delaying the others', () => {
  const { jobs, tick } = manualLoop();
  const done: string[] = [];
  jobs.add(() => done.push('a'));
  const cancel = jobs.add(() => done.push('b'));
  jobs.add(() => done.push('c'));
  cancel();
  tick();
  expect(done.join('')).toBe('ac');
  cancel();
  tick();
  expect(done.join('')).toBe('ac');
});
