import { expect, test } from 'vitest';

import { taskHref } from '../../navigation/routes.ts';
import { latestAttempt } from './latest-attempt.ts';

const task = (slot: number, nodeId: string, createdAtMs: number) => ({
  id: `t${String(createdAtMs)}`,
  serviceName: 'web',
  slot,
  nodeId,
  createdAtMs,
});
const linkTo = (removed: ReturnType<typeof task>) =>
  new URL(taskHref(removed), 'http://console').searchParams;

test('the link to a replica leads to the newest task of its slot, on any node', () => {
  const tasks = [task(2, 'n1', 2), task(2, 'n2', 3), task(1, 'n1', 4)];
  expect(latestAttempt(tasks, linkTo(task(2, 'n1', 1)))?.id).toBe('t3');
  expect(latestAttempt(tasks, linkTo(task(3, 'n1', 1)))).toBeUndefined();
});

test('the link to a task of a global service leads to the newest task on its node', () => {
  const tasks = [task(0, 'n1', 2), task(0, 'n1', 3), task(0, 'n2', 4)];
  expect(latestAttempt(tasks, linkTo(task(0, 'n1', 1)))?.id).toBe('t3');
  expect(latestAttempt(tasks, new URLSearchParams('id=t1'))).toBeUndefined();
});
