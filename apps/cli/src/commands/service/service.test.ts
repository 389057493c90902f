import type { Client } from '@skep/contract';
import type { Task } from '@skep/model';
import { expect, test } from 'vitest';

import { serviceNotes } from './service.ts';

const why = { code: 'service.looping', headline: '' } as never;

test('service notes list the tasks of unhealthy services only, in batches of 100', async () => {
  const batchSizes: number[] = [];
  const call = (_operation: string, { query }: { query: { service: string[] } }) => {
    batchSizes.push(query.service.length);
    return Promise.resolve({ items: query.service.map((serviceId) => taskOf(serviceId)) });
  };
  const client = { call } as unknown as Client;

  const healthy = Array.from({ length: 6000 }, (_, index) => ({ id: `well${String(index)}` }));
  expect(await serviceNotes({ client }, healthy)).toEqual(new Map());
  expect(batchSizes).toEqual([]);

  const unhealthy = Array.from({ length: 250 }, (_, index) => ({ id: `ill${String(index)}`, why }));
  const notes = await serviceNotes({ client }, [...healthy, ...unhealthy]);
  expect(batchSizes).toEqual([100, 100, 50]);
  expect([...notes.keys()]).toEqual(unhealthy.map(({ id }) => id));
});

test.each([
  'service.unplaced',
  'service.pullFailed',
  'service.startFailed',
  'service.updating',
  'service.rollingBack',
])('the note for %s is the headline from the manager', async (code) => {
  const client = { call: () => Promise.resolve({ items: [] }) } as unknown as Client;
  const notes = await serviceNotes({ client }, [{ id: 'web', why: { code, headline: 'Cause.' } as never }]);
  expect([...notes]).toEqual([['web', 'Cause.']]);
});

/** A task whose slot has failed three times in the last minute. */
function taskOf(serviceId: string): Task {
  const nowMs = Date.now();
  return {
    id: `task-${serviceId}`,
    serviceId,
    serviceName: serviceId,
    slot: 1,
    desiredState: 'running',
    createdAtMs: nowMs,
    spec: { container: { image: 'crash' } },
    status: { state: 'running', atMs: nowMs },
    loop: { count: 3, sinceMs: nowMs - 60_000, lastMs: nowMs },
  } as unknown as Task;
}
