import { expect, test } from 'vitest';

import type { LogsTask } from '@skep/contract';

import { TaskNumbers } from './task-numbers.ts';

const task = (index: number, id: string): LogsTask => [index, id, 'web', 1, 'worker-1', 1];

test("keeps a task's index when the next connection numbers it differently", () => {
  const numbers = new TaskNumbers();
  expect(numbers.add([task(0, 'a'), task(1, 'b')])).toEqual([task(0, 'a'), task(1, 'b')]);
  numbers.connected();
  expect(numbers.add([task(0, 'b'), task(1, 'c')])).toEqual([task(1, 'b'), task(2, 'c')]);
  expect([numbers.of(0), numbers.of(1)]).toEqual([1, 2]);
});
