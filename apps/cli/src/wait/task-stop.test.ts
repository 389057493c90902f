import { describe, expect, test, vi } from 'vitest';

import { LINEARIZABLE } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import type { Task } from '@skep/model';

import type { Connection } from '../connection/connection.ts';
import { listWithOneOffTasks, tasksOfRemoved, waitForTasksToStop } from './task-stop.ts';

const tasks = (): Promise<readonly Task[]> =>
  Promise.resolve([{ id: 't1', nodeId: 'n2', status: { state: 'running' } } as Task]);

describe.each(['down', 'disconnected'])('tasks on a node that is %s', (state) => {
  const node = { id: 'n2', description: { hostname: 'worker-2' }, status: { state } };
  const call = (_operation: string, { query }: { query: { state: string } }) =>
    Promise.resolve({ items: query.state === state ? [node] : [] });
  const connection = { client: { call } } as unknown as Connection;

  test('do not fail a removal', async () => {
    await waitForTasksToStop(connection, { subject: 'web', tasks, isRemoval: true }, { quiet: true });
  });

  test('fail a drain', async () => {
    await expect(
      waitForTasksToStop(connection, { subject: 'worker-2', tasks }, { quiet: true }),
    ).rejects.toThrow(`worker-2: waiting for 1 task to stop on worker-2 (${state})`);
  });
});

test('the wait continues after a short outage of the manager', async () => {
  const outage = new SwarmError('unavailable', 'no leader');
  const list = vi
    .fn<typeof tasks>()
    .mockRejectedValueOnce(outage)
    .mockImplementationOnce(tasks)
    .mockResolvedValue([]);
  const call = vi.fn<() => Promise<unknown>>().mockRejectedValueOnce(outage).mockResolvedValue({ items: [] });
  const connection = { client: { call } } as unknown as Connection;
  await waitForTasksToStop(connection, { subject: 'worker-2', tasks: list }, { quiet: true });
  expect(list).toHaveBeenCalledTimes(3);
});

test('an outage of the manager does not extend the wait beyond --timeout', async () => {
  let attempts = 0;
  const list = () =>
    ++attempts <= 3 ? Promise.reject(new SwarmError('unavailable', 'no leader')) : Promise.resolve([]);
  await expect(
    waitForTasksToStop(
      {} as Connection,
      { subject: 'worker-2', tasks: list },
      { quiet: true, timeout: '1ms' },
    ),
  ).rejects.toThrow('no leader');
});

describe('the tasks of a removed service', () => {
  async function idsWith(listOneOff: () => Promise<unknown>): Promise<string[]> {
    const call = (_operation: string, { query }: { query: { oneOff?: boolean } }) =>
      query.oneOff === true ? listOneOff() : Promise.resolve({ items: [{ id: 'replica', serviceId: 's1' }] });
    const list = tasksOfRemoved({ client: { call } } as unknown as Connection, [
      { id: 's1', spec: { name: 'web' } },
    ]);
    return (await list()).map(({ id }) => id);
  }

  test('include its one-off tasks, but not those of a new service with the same name', async () => {
    const items = ['s1', 's2'].map((serviceId) => ({ id: `run-${serviceId}`, oneOff: { serviceId } }));
    expect(await idsWith(() => Promise.resolve({ items }))).toEqual(['replica', 'run-s1']);
  });
});

test('the tasks to wait for are read in full, and not from a frozen manager', async () => {
  const call = vi.fn().mockResolvedValue({ items: [] });
  await listWithOneOffTasks({ call }, { node: ['n'] });
  expect(call.mock.calls).toEqual([
    ['listTasks', { query: { node: ['n'] }, headers: LINEARIZABLE }],
    ['listTasks', { query: { node: ['n'], oneOff: true }, headers: LINEARIZABLE }],
  ]);
});
