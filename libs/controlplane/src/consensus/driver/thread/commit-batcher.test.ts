import type { Entry } from '@skep/raft';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { CommitBatcher } from './commit-batcher.ts';

const entry = (logIndex: number, sizeBytes = 10): Entry => ({
  logIndex,
  term: 1,
  kind: 'normal',
  data: new Uint8Array(sizeBytes),
});

let delivered: number[][] = [];
let batcher: CommitBatcher;

beforeEach(() => {
  vi.useFakeTimers();
  delivered = [];
  batcher = new CommitBatcher((entries) => delivered.push(entries.map(({ logIndex }) => logIndex)));
});
afterEach(() => {
  vi.useRealTimers();
});

test('batches entries that are not urgent after a short delay', () => {
  batcher.add([entry(1)], false);
  batcher.add([entry(2), entry(3)], false);
  expect(delivered).toEqual([]);
  vi.runAllTimers();
  expect(delivered).toEqual([[1, 2, 3]]);
  batcher.flush();
  expect(delivered).toHaveLength(1);
});

test('flushes earlier entries in order with an urgent one', () => {
  batcher.add([entry(1)], false);
  batcher.add([entry(2)], true);
  expect(delivered).toEqual([[1, 2]]);
  vi.runAllTimers();
  expect(delivered).toHaveLength(1);
});

test('does not delay entries that a read waits for, including future ones', () => {
  batcher.add([entry(1)], false);
  batcher.onRead(3);
  batcher.add([entry(2)], false);
  batcher.add([entry(3)], false);
  batcher.add([entry(4)], false);
  expect(delivered).toEqual([[1], [2], [3]]);
});

test('flushes a large batch immediately', () => {
  batcher.add([entry(1, 1_000_000)], false);
  expect(delivered).toEqual([[1]]);
});
