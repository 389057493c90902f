import { ManualClock } from '@skep/kernel';
import { expect, test } from 'vitest';

import { TimeSlicedQueue } from './time-sliced-queue.ts';

test('runs a burst in order across time slices, and a single job immediately', () => {
  const clock = new ManualClock();
  const next: (() => void)[] = [];
  const queue = new TimeSlicedQueue({
    clock,
    timers: {
      after: (_delayMs, run) => {
        next.push(run);
        return () => undefined;
      },
    },
  });
  const done: number[] = [];
  const job = (index: number) => () => {
    done.push(index);
    clock.advance(4);
  };
  for (let index = 0; index < 7; index += 1) {
    queue.run(job(index));
  }
  expect(done).toEqual([0, 1, 2]);
  next.shift()?.();
  expect(done).toEqual([0, 1, 2, 3, 4, 5]);
  next.shift()?.();
  next.shift()?.();
  expect(done).toEqual([0, 1, 2, 3, 4, 5, 6]);
  expect(next).toEqual([]);
  queue.run(job(7));
  expect(done.at(-1)).toBe(7);
});
