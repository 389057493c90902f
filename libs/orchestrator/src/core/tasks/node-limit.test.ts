import type { Service, Task } from '@skep/model';
import { expect, test } from 'vitest';

import { tasksOverNodeLimit } from './node-limit.ts';
import { slotsByNumber } from './slot.ts';

const service = {
  specVersion: 2,
  spec: { mode: { type: 'replicated', replicas: 2 }, task: { placement: { maxReplicasPerNode: 1 } } },
} as Service;

/** Each task is a slot, a spec version and a node, such as `1v2a`. */
const excessOf = (...ids: string[]) => {
  const tasks = ids.map((id) => ({
    id,
    slot: Number(id[0]),
    specVersion: Number(id[2]),
    nodeId: id[3],
    desiredState: 'running',
    status: { state: 'running' },
  }));
  return [...tasksOverNodeLimit(service, slotsByNumber(tasks as Task[]))];
};

test('the lowest slots of a revision stay on a node', () => {
  expect(excessOf('1v1a', '2v1a', '3v1b')).toEqual(['2v1a']);
});

test('the old and the new task of a slot count once', () => {
  expect(excessOf('1v1a', '1v2a')).toEqual([]);
});

test('a task of an earlier revision does not displace a new one', () => {
  expect(excessOf('1v1a', '2v2a')).toEqual(['1v1a']);
  expect(excessOf('1v1a', '1v2b', '2v2a')).toEqual(['1v1a']);
});
