import { expect, test } from 'vitest';

import type { LogsPage } from '@skep/contract';
import type { Task } from '@skep/model';

import type { Connection } from '../connection/connection.ts';
import { lastLogLines } from './last-lines.ts';

const GONE = { id: 't1', serviceId: 's', slot: 1, nodeId: 'n' } as Task;

const taskOf = (id: string, slot: number): LogsPage['tasks'][number] => ({
  id,
  slot,
  service: 'web',
  nodeId: 'n',
  node: 'host-1',
});
const line = (tsNs: number, taskId: string, text: string): LogsPage['lines'][number] => ({
  tsNs: String(tsNs),
  taskId,
  stream: 'stdout',
  text,
});

function connectionWith(respond: (query: { readonly task?: readonly string[] }) => LogsPage): Connection {
  const call = (_operation: string, { query }: { query: object }): Promise<LogsPage> =>
    Promise.resolve().then(() => respond(query));
  return { client: { call } } as unknown as Connection;
}

test('falls back to the latest logs in the slot when the task is gone', async () => {
  const connection = connectionWith(({ task }) => {
    if (task !== undefined) {
      throw new Error('no such task');
    }
    return {
      tasks: [taskOf('t2', 1), taskOf('t3', 1), taskOf('t4', 1), taskOf('u1', 2)],
      lines: [line(1, 't2', 'before'), line(2, 't3', 'one'), line(3, 't3', 'two'), line(4, 'u1', 'other')],
    };
  });
  expect(await lastLogLines(connection, GONE)).toEqual(['one', 'two']);
  expect(await lastLogLines(connection, GONE, 1)).toEqual(['two']);
});

test("prefers the task's own lines, and returns none on an error", async () => {
  const own = connectionWith(() => ({ tasks: [taskOf('t1', 1)], lines: [line(1, 't1', 'mine')] }));
  expect(await lastLogLines(own, GONE)).toEqual(['mine']);
  const failing = connectionWith(() => {
    throw new Error('away');
  });
  expect(await lastLogLines(failing, GONE)).toEqual([]);
});
