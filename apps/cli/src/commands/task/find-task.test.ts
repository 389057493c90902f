import { expect, test } from 'vitest';

import type { TaskView } from '@skep/contract';

import type { Connection } from '../../connection/connection.ts';
import { findTask } from './find-task.ts';
import { preferRunning } from './matching-tasks.ts';

const task = (slot: number, state: string, containerId?: string): TaskView =>
  ({
    id: `t${String(slot)}`,
    serviceName: 'db',
    slot,
    status: { state, container: { containerId } },
  }) as TaskView;
const TASKS = [
  task(1, 'starting', 'c1'),
  task(2, 'running', 'c2'),
  task(3, 'starting'),
  task(4, 'ready', 'c4'),
];

async function find(name: string): Promise<string> {
  const call = (_operation: string, { query }: { query: { state?: string[] } }): Promise<object> =>
    Promise.resolve({ items: TASKS.filter(({ status }) => query.state?.includes(status.state) === true) });
  return (
    await findTask({ client: { call }, target: {} } as unknown as Connection, name, { isRunning: true })
  ).id;
}

test('finds a task that is not ready yet, but prefers a running one', async () => {
  expect([await find('db.1'), await find('db')]).toEqual(['t1', 't2']);
  await expect(find('db.3')).rejects.toThrow('no running task');
  await expect(find('db.4')).rejects.toThrow('no running task');
});

test('a copy or a port forward uses a task that is not ready yet only if none is running', () => {
  expect(preferRunning(TASKS)).toEqual([TASKS[1]]);
  expect(preferRunning(TASKS.toSpliced(1, 1))).toEqual([TASKS[0]]);
});
