import { expect, test } from 'vitest';

import { taskNameOf } from './task-name.ts';

test('a task name consists of service, slot or node ID, and task ID', () => {
  const task = { serviceName: 'web', slot: 3, nodeId: 'n1', id: 't1' };
  expect(taskNameOf(task)).toBe('web.3.t1');
  expect(taskNameOf({ ...task, slot: 0 })).toBe('web.n1.t1');
});
