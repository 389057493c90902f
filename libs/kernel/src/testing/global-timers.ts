import type { Timers } from '../timers.ts';

/** Timers that `vi.useFakeTimers` controls completely. `processTimers` runs zero delays on the real event loop. */
export const globalTimers: Timers = {
  after: (delayMs, run) => {
    const timer = setTimeout(run, delayMs);
    return () => {
      clearTimeout(timer);
    };
  },
};
