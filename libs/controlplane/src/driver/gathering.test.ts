import type { Entry } from '@skep/raft';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { Gathering } from './gathering.ts';

const entry = (logIndex: number, sizeBytes = 10): Entry => ({
  ...{ logIndex, term: 1 },
  kind: 'normal',
  data: new Uint8Array(sizeBytes),
});

let passed: number[][] = [];
let gathering: Gathering;

beforeEach(() => {
  vi.useFakeTimers();
  passed = [];
  gathering = new Gathering((entries) => passed.push(entries.map(({ logIndex }) => logIndex)));
});
afterEach(() => {
  vi.useRealTimers();
});

test('batches entries that are not urgent after a short delay', () => {
  gathering.add([entry(1)], false);
  gathering.add([entry(2), entry(3)], false);
  expect(passed).toEqual([]);
  vi.runAllTimers();
  expect(passed).toEqual([[1, 2, 3]]);
  gathering.flush();
  expect(passed).toHaveLength(1);
});

test('flushes earlier entries in order with an urgent one', () => {
  gathering.add([entry(1)], false);
  gathering.add([entry(2)], true);
  expect(passed).toEqual([[1, 2]]);
  vi.runAllTimers();
  expect(passed).toHaveLength(1);
});

test('does not delay entries that a read waits for, including future ones', () => {
  gathering.add([entry(1)], false);
  gathering.onRead(3);
  gathering.add([entry(2)], false);
  gathering.add([entry(3)], false);
  gathering.add([entry(4)], false);
  expect(passed).toEqual([[1], [2], [3]]);
});

test('flushes a large batch immediately', () => {
  gathering.add([entry(1, 1_000_000)], false);
  expect(passed).toEqual([[1]]);
});
