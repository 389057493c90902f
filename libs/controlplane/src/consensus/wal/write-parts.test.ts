import type { Entry } from '@skep/raft';
import { expect, test } from 'vitest';

import type { WalRecord } from './wal-record.ts';
import { splitWrites } from './write-parts.ts';

const entriesOf = (from: number, to: number): readonly Entry[] =>
  Array.from({ length: to - from + 1 }, (_value, i) => ({
    logIndex: from + i,
    term: 2,
    kind: 'normal',
    data: new Uint8Array(76),
  }));

const record = (from: number, to: number, commit?: number): WalRecord => ({
  kind: 'append',
  position: undefined,
  entries: entriesOf(from, to),
  hardState: commit === undefined ? undefined : { term: 2, vote: 1, commit },
});

/** Formats each write as the "first-last" ranges of its records, with the commit index if there is one. */
function shapeOf(records: readonly WalRecord[], limitBytes: number): readonly string[] {
  return splitWrites(records, limitBytes).map((part) =>
    part
      .map(({ entries, hardState }) => {
        const range =
          entries.length === 0 ? '' : `${String(entries[0]?.logIndex)}-${String(entries.at(-1)?.logIndex)}`;
        return hardState === undefined ? range : `${range}@${String(hardState.commit)}`;
      })
      .join(' '),
  );
}

test('keeps records within the limit in one write', () => {
  expect(shapeOf([record(1, 3), record(4, 5, 3)], 1000)).toEqual(['1-3 4-5@3']);
  expect(shapeOf([{ ...record(1, 0, 7) }], 1000)).toEqual(['@7']);
});

test("splits larger batches, and caps each piece's commit index at its last entry", () => {
  expect(shapeOf([record(1, 5, 4)], 200)).toEqual(['1-2@2', '3-4@4', '5-5@4']);
  expect(shapeOf([record(1, 1), record(2, 4)], 200)).toEqual(['1-1 2-2', '3-4']);
});

test('writes an entry above the limit separately', () => {
  expect(shapeOf([record(1, 3)], 50)).toEqual(['1-1', '2-2', '3-3']);
});

test('keeps a reset only in the first piece', () => {
  const reset = { ...record(11, 13, 10), kind: 'reset' as const, position: { logIndex: 10, term: 1 } };
  expect(
    splitWrites([reset], 200)
      .flat()
      .map(({ kind, position }) => [kind, position?.logIndex]),
  ).toEqual([
    ['reset', 10],
    ['append', undefined],
  ]);
});
