import { setImmediate as settle } from 'node:timers/promises';

import { expect, test } from 'vitest';

import { BackgroundProbe } from './background-probe.ts';

test('returns only a recent result for the current settings', async () => {
  let nowMs = 0;
  let requests = 0;
  const probe = new BackgroundProbe({ monotonicMs: () => nowMs }, () =>
    ++requests === 5 ? Promise.reject(new Error('timeout')) : Promise.resolve(requests),
  );
  const steps = [
    [0, undefined, undefined],
    [0, 'a', undefined],
    [1, 'a', 1],
    [15, 'a', 1],
    [16, 'a', 2],
    [17, 'b', undefined],
    [90, 'b', undefined],
    [105, 'b', 4],
    [106, 'b', undefined],
  ] as const;
  for (const [seconds, settings, expected] of steps) {
    nowMs = seconds * 1000;
    expect(probe.read(settings), `at ${String(seconds)} s`).toBe(expected);
    await settle();
  }
});
