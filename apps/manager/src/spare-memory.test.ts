import { expect, test } from 'vitest';

import { giveBackWhenQuiet } from './spare-memory.ts';

/** A fake process. `tick` runs one check and returns the actions that it triggered. */
function process(): { readonly look: (busyShare: number) => string; readonly stop: () => void } {
  let done = '';
  let share = 0;
  let look: () => void = () => undefined;
  const stop = giveBackWhenQuiet({
    timers: {
      after: (_, run) => {
        look = run;
        return () => undefined;
      },
    },
    busyShare: () => share,
    collect: (isWanted) => {
      done += isWanted ? 'collect ' : 'enough ';
    },
    trim: () => {
      done += 'trim ';
    },
  });
  return {
    look: (busyShare) => {
      done = '';
      share = busyShare;
      look();
      return done.trim();
    },
    stop,
  };
}

const looks = (look: (share: number) => string, shares: readonly number[]): string[] => shares.map(look);

test('releases memory once after a burst has ended', () => {
  const { look } = process();
  // Process start-up counts as a burst.
  expect(looks(look, [0.6, 0.01, 0.01, 0.01])).toEqual(['', 'collect', 'enough trim', '']);
  expect(looks(look, [0.3, 0.4, 0.04, 0.01, 0.01])).toEqual(['', '', 'collect', 'enough trim', '']);
});

test('stops collecting when new work starts, and collects again after it', () => {
  const { look } = process();
  expect(looks(look, [0.01, 0.6, 0.01, 0.01])).toEqual(['collect', 'enough', 'collect', 'enough trim']);
});

test('releases memory periodically while idle', () => {
  const { look } = process();
  const done = Array.from({ length: 200 }, () => look(0.02)).filter((one) => one === 'collect');
  expect(done).toHaveLength(4);
});

test('does nothing after it is stopped', () => {
  const { look, stop } = process();
  stop();
  expect(look(0.01)).toBe('');
});
