import { ManualClock, type Timers } from '@skep/kernel';
import { expect, test } from 'vitest';

import { StatusBatcher, type PendingReport } from './status-batcher.ts';

/** Sends reports at the given times and returns the number of updates in each commit. A commit takes `commitMs`. */
async function commitsOf(arrivalsMs: readonly number[], updates = 1, commitMs = 5): Promise<number[]> {
  const clock = new ManualClock(1_000);
  let due: { readonly atMs: number; readonly run: () => void }[] = [];
  const timers: Timers = {
    after: (delayMs, run) => {
      const timer = { atMs: clock.nowMs() + delayMs, run };
      due.push(timer);
      return () => {
        due = due.filter((other) => other !== timer);
      };
    },
  };
  const commits: number[] = [];
  let acked = 0;
  const batcher = new StatusBatcher(
    (reports) => {
      commits.push(reports.reduce((sum, report) => sum + report.updates.length, 0));
      return new Promise((resolve) => {
        timers.after(commitMs, resolve);
      });
    },
    { timers, clock },
  );
  const status = { state: 'running', atMs: 0, message: '' } as const;
  const report: PendingReport = {
    nodeId: 'n1',
    epoch: 1,
    updates: Array.from({ length: updates }, () => ({ taskId: 't', status })),
    done: () => {
      acked += 1;
    },
  };
  arrivalsMs.forEach((atMs) => {
    timers.after(atMs, () => {
      batcher.add(report);
    });
  });
  while (due.length > 0) {
    const [next] = due.toSorted((a, b) => a.atMs - b.atMs);
    due = due.filter((timer) => timer !== next);
    clock.advance(Math.max(0, (next?.atMs ?? 0) - clock.nowMs()));
    next?.run();
    // Lets the commit's callbacks run.
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(acked).toBe(arrivalsMs.length);
  return commits;
}

test.each([
  ['far apart are committed individually', [0, 100, 200], [1, 1, 1]],
  ['in a burst are batched after the first few', [0, 10, 20, 30, 40, 50], [1, 1, 1, 3]],
  ['simultaneously share a commit', [0, 0, 0], [3]],
])('reports that arrive %s', async (_how, arrivalsMs, commits) => {
  expect(await commitsOf(arrivalsMs)).toEqual(commits);
});

test('commits a full batch without waiting', async () => {
  expect(await commitsOf([0, 10, 11, 12], 400)).toEqual([400, 400, 400, 400]);
});
