import { expect, test } from 'vitest';

import { slotsOf } from '@skep/reasons';

import type { TaskRow } from '../../../live/rows.ts';
import { imageUse, shownRows, slotRows } from './slot-rows.ts';

function task(slot: number, specVersion: number, state: string, desiredState = 'running'): TaskRow {
  return {
    id: `${String(slot)} ${state}`,
    slot,
    specVersion,
    createdAtMs: specVersion,
    image: `api:${String(specVersion)}`,
    desiredState,
    status: { state },
  } as unknown as TaskRow;
}

const old = task(1, 1, 'running');
const rejected = task(1, 2, 'rejected', 'shutdown');
const failedUpdate = slotsOf([old, rejected, task(1, 2, 'pending', 'ready'), task(2, 1, 'running')]);

test('a slot shows its running task and the failed attempt', () => {
  expect(slotRows(failedUpdate, 2)).toMatchObject([{ task: old, attempt: rejected }, { attempt: undefined }]);
});

test('exit code 0 is a failed attempt unless the service may complete', () => {
  const exited = task(1, 2, 'complete', 'shutdown');
  const slots = slotsOf([old, exited]);
  expect([false, true].map((mayComplete) => slotRows(slots, 2, mayComplete)[0]?.attempt)).toEqual([
    exited,
    undefined,
  ]);
});

test('a failed attempt is history after a rollback', () => {
  expect(slotRows(slotsOf([old, rejected]), 3)).toMatchObject([
    { task: old, attempt: undefined, history: [rejected] },
  ]);
});

test('a slot whose old task is stopping shows the new one', () => {
  const slots = slotsOf([task(1, 1, 'running', 'shutdown'), task(1, 2, 'pending', 'ready')]);
  expect(slotRows(slots, 2)).toMatchObject([{ task: { id: '1 pending' }, attempt: undefined }]);
});

test('a shortened list keeps the slots that have a problem', () => {
  const rows = slotRows(slotsOf([1, 2, 3, 4].map((slot) => task(slot, 1, 'running'))), 1);
  expect(shownRows(rows, 2, ({ key }) => key === '4').map(({ key }) => key)).toEqual(['1', '4']);
});

test('reports the images that run in place of the configured one', () => {
  expect(imageUse(failedUpdate, 'api:2')).toEqual({ count: 0, others: [{ image: 'api:1', count: 2 }] });
  expect(imageUse(failedUpdate, 'api:1')).toEqual({ count: 2, others: [] });
});
