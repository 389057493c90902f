import { expect, test } from 'vitest';

import { withinLimits } from './run-limits.ts';

const NEVER = new Promise<never>(() => undefined);

/** Each timer fires in the next iteration of the event loop. */
function fakeMachine(shares: number[] = []) {
  const machine = {
    timeoutMs: 150_000,
    reports: 0,
    pendingTimers: 0,
    availableShare: () => shares.shift() ?? 0.5,
    reportProgress: () => void (machine.reports += 1),
    timers: {
      after: (_delayMs: number, run: () => void) => {
        const immediate = setImmediate(run);
        machine.pendingTimers = 1;
        return () => {
          clearImmediate(immediate);
          machine.pendingTimers = 0;
        };
      },
    },
  };
  return machine;
}

test('returns the result, and stops its checks', async () => {
  const machine = fakeMachine();
  await expect(withinLimits(Promise.resolve(7), machine)).resolves.toBe(7);
  expect(machine.pendingTimers).toBe(0);
});

test('reports the progress every minute until the timeout', async () => {
  const machine = fakeMachine();
  await expect(withinLimits(NEVER, machine)).rejects.toThrow('no convergence within 150 s');
  expect(machine.reports).toBe(2);
});

test('ends a run before the machine is out of memory', async () => {
  await expect(withinLimits(NEVER, fakeMachine([0.5, 0.2, 0.05]))).rejects.toThrow('out of memory');
});
