import { expect, test } from 'vitest';

import { LeaderStall } from './leader-stall.ts';
import { STALL_GRACE_TICKS } from './raft-timing.ts';

test.each([
  ['stalled', STALL_GRACE_TICKS],
  ['crashed', 0],
])('a %s leader delays each election by %d ticks', (state, delayTicks) => {
  let openProbes = 0;
  const stall = new LeaderStall(() => {
    openProbes += 1;
    return { isStalled: () => state === 'stalled', close: () => void (openProbes -= 1) };
  });
  const skipped = (): number => Array.from({ length: 200 }).filter(() => stall.tick()).length;
  expect(skipped()).toBe(delayTicks);
  stall.reset();
  expect(skipped()).toBe(delayTicks);
  expect(openProbes).toBe(0);
});
