import { expect, test } from 'vitest';

import { oomStateAtExit } from './oom-monitor.ts';

test.each([
  ['a failure right after the kill', 1, 1100, undefined, false],
  ['a success right after the kill', 0, 1100, undefined, true],
  ['a much later failure', 1, 60_000, undefined, true],
  ['a much later SIGKILL', 137, 60_000, undefined, true],
  ['a SIGKILL after kills that swarmd has missed', 137, 60_000, 2000, false],
  ['a failure long after kills that swarmd has missed', 1, 60_000, 2000, true],
])('%s', (_title, exitCode, finishedAtMs, unreportedMs, hasSurvivedOom) => {
  const state = { isOomKilled: true, oomAtMs: 1000 };
  expect(oomStateAtExit(state, { exitCode, finishedAtMs }, unreportedMs)).toEqual({
    isOomKilled: true,
    hasSurvivedOom,
  });
});

test('a kill in an earlier run does not count', () => {
  const state = { isOomKilled: false, oomAtMs: 1000 };
  expect(oomStateAtExit(state, { exitCode: 137, finishedAtMs: 1100 }, undefined).isOomKilled).toBe(false);
});
