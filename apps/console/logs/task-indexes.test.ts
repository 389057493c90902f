import { expect, test } from 'vitest';

import type { LogsTask } from '@skep/contract';

import { TaskIndexes } from './task-indexes.ts';

const task = (index: number, id: string): LogsTask => [index, id, 'web', 1, 'worker-1', 1];

test("keeps a task's index when the next connection numbers it differently", () => {
  const indexes = new TaskIndexes();
  expect(indexes.add([task(0, 'a'), task(1, 'b')])).toEqual([task(0, 'a'), task(1, 'b')]);
  indexes.connected();
  expect(indexes.add([task(0, 'b'), task(1, 'c')])).toEqual([task(1, 'b'), task(2, 'c')]);
  expect([indexes.of(0), indexes.of(1)]).toEqual([1, 2]);
});
