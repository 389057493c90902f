import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';

import { expect, test } from 'vitest';

import { copyHistory, newestFirst, readHistory } from './history-copy.ts';
import type { IndexedRecord } from './record-rows.ts';

const ACTOR = { name: 'user:ada', from: '10.0.0.9', via: 'cli' } as const;
const NO_LIMIT = { bytesMax: Infinity, isLate: () => false };

function audit(logIndex: number, detail?: string): IndexedRecord {
  const target = { kind: 'service', name: 'web' };
  const record = { type: 'audit', atMs: 1000 + logIndex, actor: ACTOR, action: 'service.update' } as const;
  const more = detail === undefined ? {} : { detail };
  return { logIndex, seq: 0, record: { ...record, target, outcome: 'ok', requestId: 'r', ...more } };
}

async function all<T>(source: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const one of source) {
    found.push(one);
  }
  return found;
}

test('merges the records of several tables, newest first', async () => {
  const tables = [[9, 4, 1], [], [8, 7, 2]].map((indexes) =>
    Readable.from(indexes.map((index) => audit(index))),
  );
  const merged = await all(newestFirst(tables));
  expect(merged.map(({ logIndex }) => logIndex)).toEqual([9, 8, 7, 4, 2, 1]);
});

test('round-trips records with line breaks and long texts', async () => {
  const entries = [audit(3, 'two\nlines \u2028 and \r more'), audit(2, 'x'.repeat(100_000)), audit(1)];
  const { file, ...metadata } = await copyHistory(Readable.from(entries), NO_LIMIT);
  expect(metadata).toEqual({ records: 3, sinceMs: 1001, isComplete: true });
  expect(await all(readHistory(Readable.from([file])))).toEqual(entries);
  expect(await all(readHistory(Readable.from([file.subarray(0, 10), file.subarray(10)])))).toEqual(entries);
  const none = await copyHistory(Readable.from([]), NO_LIMIT);
  expect([none.records, await all(readHistory(Readable.from([none.file])))]).toEqual([0, []]);
});

test('drops the oldest records at the size limit and at the deadline', async () => {
  const long = async function* (): AsyncGenerator<IndexedRecord, void, void> {
    for (let index = 1_000_000; index > 0; index -= 1) {
      yield await Promise.resolve(audit(index, randomBytes(300).toString('hex')));
    }
  };
  const bytesMax = 100_000;
  const small = await copyHistory(long(), { bytesMax, isLate: () => false });
  expect(small).toMatchObject({ isComplete: false, sinceMs: 1_001_001 - small.records });
  expect(small.file.byteLength).toBeGreaterThanOrEqual(bytesMax);
  expect(small.file.byteLength).toBeLessThan(5 * bytesMax);
  let calls = 0;
  const short = await copyHistory(long(), { bytesMax: Infinity, isLate: () => (calls += 1) > 50 });
  expect(short).toMatchObject({ records: 50, isComplete: false });
});

test('skips a record of a newer version and reports corruption', async () => {
  const newer = { ...audit(2), record: { type: 'dream', atMs: 1 } } as unknown as IndexedRecord;
  const { file } = await copyHistory(Readable.from([newer, audit(1)]), NO_LIMIT);
  expect(await all(readHistory(Readable.from([file])))).toEqual([undefined, audit(1)]);
  await expect(all(readHistory(Readable.from([file.subarray(0, file.byteLength - 20)])))).rejects.toThrow(
    /is damaged/,
  );
  await expect(all(readHistory(Readable.from([randomBytes(100)])))).rejects.toThrow(/is damaged/);
});
