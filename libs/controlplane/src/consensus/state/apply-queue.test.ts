import { ManualClock } from '@skep/kernel';
import { expect, test } from 'vitest';

import type { CommittedBatch } from '../driver/raft-handle.ts';
import { ApplyQueue } from './apply-queue.ts';

/** Returns a queue whose entries take 3 ms each, and a trace of its calls. */
function slowQueue(failsAt = 0): { queue: ApplyQueue; done: string[]; deferred: (() => void)[] } {
  const clock = new ManualClock();
  const done: string[] = [];
  const deferred: (() => void)[] = [];
  const queue = new ApplyQueue({
    clock,
    timers: {
      after: (_delayMs, run) => {
        deferred.push(run);
        return () => undefined;
      },
    },
    restore: (snapshot) => done.push(`snapshot of ${String(snapshot.length)}`),
    apply: ({ logIndex }) => {
      if (logIndex === failsAt) {
        throw new Error('damaged');
      }
      done.push(String(logIndex));
      clock.advance(3);
    },
    onSliceApplied: (term) => done.push(`term ${String(term)}`),
    onError: (error) => done.push(String(error)),
  });
  return { queue, done, deferred };
}

function batchOf(first: number, last: number, term: number): CommittedBatch {
  const entries = Array.from({ length: last - first + 1 }, (_, index) => ({
    logIndex: first + index,
    term,
    data: new Uint8Array(),
  }));
  return { entries };
}

test('applies a small batch synchronously, and defers the rest of a large one in order', () => {
  const { queue, done, deferred } = slowQueue();
  queue.add(batchOf(1, 2, 1));
  expect(done.splice(0)).toEqual(['1', '2', 'term 1']);
  queue.add(batchOf(3, 7, 1));
  expect(done.splice(0)).toEqual(['3', '4', '5', 'term 1']);
  queue.add(batchOf(8, 8, 2));
  expect(done).toEqual([]);
  deferred.shift()?.();
  expect(done.splice(0)).toEqual(['6', '7', '8', 'term 2']);
  expect(deferred).toEqual([]);
});

test('restores a snapshot before the entries of its batch, or without entries', () => {
  const { queue, done } = slowQueue();
  const snapshot = { logIndex: 5, data: new Uint8Array(9) };
  queue.add({ ...batchOf(6, 6, 3), snapshot });
  queue.add({ entries: [], snapshot });
  expect(done).toEqual(['snapshot of 9', '6', 'term 3', 'snapshot of 9', 'term undefined']);
});

test('applies nothing after an entry has failed', () => {
  const { queue, done, deferred } = slowQueue(2);
  queue.add(batchOf(1, 5, 1));
  queue.add(batchOf(6, 6, 1));
  expect(done).toEqual(['1', 'Error: damaged']);
  expect(deferred).toEqual([]);
});
