import { pino } from 'pino';
import { expect, test } from 'vitest';

import { EMPTY_MEMBERSHIP } from '@skep/raft';

import { SnapshotKeeper } from './snapshot-keeper.ts';

const MIB = 1024 * 1024;

/** Returns a snapshotter with an interval of 100 entries, whose application responds immediately. */
function keeperOf(snapshotBytes: number): {
  /** Applies entries of one size, one at a time. Returns the indexes at which snapshots were taken. */
  readonly log: (count: number, sizeBytes: number) => Promise<number[]>;
  readonly keptBytesMax: () => number;
} {
  let logIndex = 0;
  const asked: number[] = [];
  let keptBytesMax = 0;
  const keeper = new SnapshotKeeper(
    {
      node: {
        compact: (_snapshot, _compactIndex, bytesMax) => {
          keptBytesMax = bytesMax ?? Infinity;
        },
        releaseSnapshotData: () => undefined,
        snapshotMetaAt: (index) => ({ logIndex: index, term: 1, membership: EMPTY_MEMBERSHIP }),
      },
      wal: { removeBefore: () => undefined },
      snapshots: { save: () => Promise.resolve(), removeOld: () => undefined },
      logger: pino({ level: 'silent' }),
      intervalEntries: 100,
      keepEntries: 5,
      ask: (index) => {
        asked.push(index);
      },
    },
    0,
  );
  return {
    log: async (count, sizeBytes) => {
      const before = asked.length;
      for (let i = 0; i < count; i += 1) {
        logIndex += 1;
        keeper.onDelivered(sizeBytes);
        const askedBefore = asked.length;
        keeper.onApplied(logIndex);
        if (asked.length > askedBefore) {
          await keeper.onData(logIndex, new Uint8Array(snapshotBytes));
        }
      }
      return asked.slice(before);
    },
    keptBytesMax: () => keptBytesMax,
  };
}

test('takes a snapshot at each interval of small entries', async () => {
  expect(await keeperOf(1000).log(250, 300)).toEqual([100, 200]);
});

test('takes a snapshot when large entries reach the memory limit', async () => {
  const { log, keptBytesMax } = keeperOf(1000);
  expect(await log(200, MIB)).toEqual([64, 128, 192]);
  expect(keptBytesMax()).toBe(64 * MIB);
});

test('lets the log grow to the size of a large snapshot before it takes the next', async () => {
  const { log, keptBytesMax } = keeperOf(80 * MIB);
  expect(await log(230, MIB)).toEqual([64, 144, 224]);
  expect(keptBytesMax()).toBe(80 * MIB);
});
