import { expect, test } from 'vitest';

import { limitLargeProcess, releaseMemoryWhenIdle } from './memory-trimming.ts';

/** A fake process. `tick` runs one check and returns the actions that it triggered. */
function fakeProcess(): {
  readonly tick: (busyShare: number, growthMb?: number) => string;
  readonly stop: () => void;
} {
  let actions = '';
  let share = 0;
  let bytes = 0;
  let tick: () => void = () => undefined;
  const stop = releaseMemoryWhenIdle({
    timers: {
      after: (_, run) => {
        tick = run;
        return () => undefined;
      },
    },
    busyShare: () => share,
    residentBytes: () => bytes,
    collect: (isEnabled) => {
      actions += isEnabled ? 'collect ' : 'enough ';
    },
    trim: () => {
      actions += 'trim ';
    },
  });
  return {
    tick: (busyShare, growthMb = 0) => {
      bytes += growthMb * 2 ** 20;
      actions = '';
      share = busyShare;
      tick();
      return actions.trim();
    },
    stop,
  };
}

const runTicks = (tick: (share: number) => string, shares: readonly number[]): string[] =>
  shares.map((share) => tick(share));

test('releases memory once after a burst has ended', () => {
  const { tick } = fakeProcess();
  // Process start-up counts as a burst.
  expect(runTicks(tick, [0.6, 0.01, 0.01, 0.01])).toEqual(['', 'collect', 'enough trim', '']);
  expect(runTicks(tick, [0.3, 0.4, 0.04, 0.01, 0.01])).toEqual(['', '', 'collect', 'enough trim', '']);
});

test('releases memory after a burst that was too short to make the process busy', () => {
  const { tick } = fakeProcess();
  runTicks(tick, [0.01, 0.01]);
  expect([tick(0.01, 1), tick(0.04, 15), tick(0.01), tick(0.01)]).toEqual(['', 'collect', 'enough trim', '']);
});

test('stops collecting when new work starts, and collects again after it', () => {
  const { tick } = fakeProcess();
  expect(runTicks(tick, [0.01, 0.6, 0.01, 0.01])).toEqual(['collect', 'enough', 'collect', 'enough trim']);
});

test('releases memory periodically while idle', () => {
  const { tick } = fakeProcess();
  const actions = Array.from({ length: 200 }, () => tick(0.02)).filter((one) => one === 'collect');
  expect(actions).toHaveLength(4);
});

test('does nothing after it is stopped', () => {
  const { tick, stop } = fakeProcess();
  stop();
  expect(tick(0.01)).toBe('');
});

test('limits the growth of a large heap once, and trims the process for as long as it is large', () => {
  let tick: () => void = () => undefined;
  let heapMb = 0;
  const actions: string[] = [];
  limitLargeProcess({
    timers: {
      after: (_, run) => {
        tick = run;
        return () => undefined;
      },
    },
    heapBytes: () => heapMb * 2 ** 20,
    limitHeapGrowth: () => actions.push(`limit ${String(heapMb)}`),
    trim: () => actions.push(`trim ${String(heapMb)}`),
  });
  for (heapMb of [20, 120, 240, 60]) {
    tick();
  }
  expect(actions).toEqual(['limit 120', 'trim 120', 'trim 240']);
});
