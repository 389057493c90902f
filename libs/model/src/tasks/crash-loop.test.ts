import { describe, expect, test } from 'vitest';

import { recordExit, crashLoopOf } from './crash-loop.ts';
import type { CrashLoop } from './task.ts';

/** The crash loop state of a slot whose containers exited at these times. */
function after(seconds: readonly number[], exitCode = 0): CrashLoop | undefined {
  return seconds.reduce<CrashLoop | undefined>(
    (previous, second) => recordExit(previous, { atMs: second * 1000, exitCode }),
    undefined,
  );
}

describe('consecutive exits', () => {
  test('are counted for any exit code, with the first time and the last code', () => {
    expect(after([10, 16, 22], 0)).toEqual({ count: 3, sinceMs: 10_000, lastMs: 22_000, exitCode: 0 });
    expect(recordExit(after([10, 16], 0), { atMs: 22_000, exitCode: 137 })).toMatchObject({
      count: 3,
      exitCode: 137,
    });
  });

  test('restart the count after a long run', () => {
    expect(after([10, 16, 22, 700])).toMatchObject({ count: 1, sinceMs: 700_000 });
  });

  test('drop the earlier exit code when the last container never ran', () => {
    expect(recordExit(after([10], 3), { atMs: 16_000, exitCode: undefined })).toEqual({
      count: 2,
      sinceMs: 10_000,
      lastMs: 16_000,
    });
  });
});

describe('a crash loop', () => {
  test('requires three exits', () => {
    expect(crashLoopOf({ loop: after([10, 16]) }, 17_000)).toBeUndefined();
    expect(crashLoopOf({ loop: after([10, 16, 22]) }, 23_000)?.count).toBe(3);
    expect(crashLoopOf({}, 0)).toBeUndefined();
  });

  test('lasts until the next attempt has run clearly longer than the previous ones', () => {
    const fast = { loop: after([10, 16, 22]) };
    expect(crashLoopOf(fast, 51_999)).toBeDefined();
    expect(crashLoopOf(fast, 52_000)).toBeUndefined();
    const slow = { loop: after([0, 120, 240]) };
    expect(crashLoopOf(slow, 599_000)).toBeDefined();
    expect(crashLoopOf(slow, 600_000)).toBeUndefined();
  });
});
