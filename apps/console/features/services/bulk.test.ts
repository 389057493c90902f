import { expect, test } from 'vitest';

import { runForEach, mergePlans, bulkPlan } from './bulk.ts';

const services = [
  { name: 'web', tasks: 3 },
  { name: 'api', tasks: 2 },
];

test('a merged plan lists every service and sums the task counts', () => {
  const restart = bulkPlan('restart', services);
  expect(restart.actions.map(({ op, name, tasksRestarted }) => [op, name, tasksRestarted])).toEqual([
    ['update', 'web', 3],
    ['update', 'api', 2],
  ]);
  expect(restart.impact).toEqual({ tasksStarted: 0, tasksRestarted: 5, tasksStopped: 0 });
  const both = mergePlans([restart, bulkPlan('remove', services)]);
  expect(both.impact).toEqual({ tasksStarted: 0, tasksRestarted: 5, tasksStopped: 5 });
  expect(both.actions).toHaveLength(4);
});

test('collects a failure and continues with the other items', async () => {
  const done: string[] = [];
  const error = new Error('in use');
  const failures = await runForEach(['a', 'b', 'c'], (name) => {
    if (name === 'b') {
      return Promise.reject(error);
    }
    done.push(name);
    return Promise.resolve();
  });
  expect(done).toEqual(['a', 'c']);
  expect(failures).toEqual([{ item: 'b', error }]);
});
