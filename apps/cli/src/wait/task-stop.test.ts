import { describe, expect, test } from 'vitest';

import type { Task } from '@skep/model';

import type { Connection } from '../connection/connection.ts';
import { waitForTasksToStop } from './task-stop.ts';

/** A cluster whose node n2 is down. */
const connection = {
  client: { call: () => Promise.resolve({ items: [{ id: 'n2', description: { hostname: 'worker-2' } }] }) },
} as unknown as Connection;
const tasks = (): Promise<readonly Task[]> =>
  Promise.resolve([{ id: 't1', nodeId: 'n2', status: { state: 'running' } } as Task]);

describe('tasks on a node that is down', () => {
  test('do not fail a removal', async () => {
    await waitForTasksToStop(connection, { subject: 'web', tasks, isRemoval: true }, { quiet: true });
  });

  test('fail a drain', async () => {
    await expect(
      waitForTasksToStop(connection, { subject: 'worker-2', tasks }, { quiet: true }),
    ).rejects.toThrow('worker-2: waiting for 1 task to stop on worker-2 (down)');
  });
});
