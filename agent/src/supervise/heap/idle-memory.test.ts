import { expect, test } from 'vitest';

import { releaseMemoryWhenIdle } from './idle-memory.ts';

const MB = 1024 * 1024;

/** A fake process with a manual timer. Releasing memory reduces its usage to 70 MB. */
function fakeProcess(): {
  readonly state: { usedMb: number; busyShare: number; releases: number };
  readonly stop: () => void;
  /** Runs one check and returns the number of releases so far. */
  readonly tick: () => number;
} {
  const state = { usedMb: 100, busyShare: 0.01, releases: 0 };
  let tick: () => void = () => undefined;
  const stop = releaseMemoryWhenIdle({
    timers: {
      after: (_, run) => {
        tick = run;
        return () => undefined;
      },
    },
    utilization: () => state.busyShare,
    usedBytes: () => state.usedMb * MB,
    release: () => {
      state.usedMb = 70;
      state.releases += 1;
    },
  });
  return {
    state,
    stop,
    tick: () => {
      tick();
      return state.releases;
    },
  };
}

test('releases memory once after a burst', () => {
  const { state, tick } = fakeProcess();
  // Startup counts as a burst.
  expect([tick(), tick()]).toEqual([1, 1]);
  state.usedMb = 120;
  state.busyShare = 0.6;
  expect([tick(), tick()]).toEqual([1, 1]);
  state.busyShare = 0.01;
  expect([tick(), tick()]).toEqual([2, 2]);
});

test('does not collect after little growth, or after growth without a burst', () => {
  const { state, tick } = fakeProcess();
  tick();
  state.usedMb = 100;
  expect(tick()).toBe(1);
  state.usedMb = 75;
  state.busyShare = 0.6;
  tick();
  state.busyShare = 0.01;
  expect(tick()).toBe(1);
});

test('releases nothing after it is stopped', () => {
  const { stop, tick } = fakeProcess();
  stop();
  expect(tick()).toBe(0);
});
