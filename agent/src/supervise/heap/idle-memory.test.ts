import { expect, test } from 'vitest';

import { releaseMemoryWhenIdle } from './idle-memory.ts';

const MB = 1024 * 1024;

/** A fake process with a manual timer. Releasing memory reduces its usage to 70 MB. */
function fakeProcess(): {
  readonly state: { usedMb: number; busyShare: number; givenBack: number };
  readonly stop: () => void;
  /** Runs one check and returns the number of releases so far. */
  readonly look: () => number;
} {
  const state = { usedMb: 100, busyShare: 0.01, givenBack: 0 };
  let look: () => void = () => undefined;
  const stop = releaseMemoryWhenIdle({
    timers: {
      after: (_, run) => {
        look = run;
        return () => undefined;
      },
    },
    utilization: () => state.busyShare,
    usedBytes: () => state.usedMb * MB,
    release: () => {
      state.usedMb = 70;
      state.givenBack += 1;
    },
  });
  return {
    state,
    stop,
    look: () => {
      look();
      return state.givenBack;
    },
  };
}

test('releases memory once after a burst', () => {
  const { state, look } = fakeProcess();
  // Startup counts as a burst.
  expect([look(), look()]).toEqual([1, 1]);
  state.usedMb = 120;
  state.busyShare = 0.6;
  expect([look(), look()]).toEqual([1, 1]);
  state.busyShare = 0.01;
  expect([look(), look()]).toEqual([2, 2]);
});

test('does not collect after little growth, or after growth without a burst', () => {
  const { state, look } = fakeProcess();
  look();
  state.usedMb = 100;
  expect(look()).toBe(1);
  state.usedMb = 75;
  state.busyShare = 0.6;
  look();
  state.busyShare = 0.01;
  expect(look()).toBe(1);
});

test('releases nothing after it is stopped', () => {
  const { stop, look } = fakeProcess();
  stop();
  expect(look()).toBe(0);
});
