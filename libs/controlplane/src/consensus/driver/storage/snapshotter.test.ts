import { pino } from 'pino';
import { expect, test } from 'vitest';

import { EMPTY_MEMBERSHIP } from '@skep/raft';

import { Snapshotter } from './snapshotter.ts';

const MIB = 1024 * 1024;

/** Returns a snapshotter with an interval of 100 entries, whose application responds immediately. */
function newSnapshotter(snapshotBytes: number): {
  /** Applies entries of one size, one at a time. Returns the indexes at which snapshots were taken. */
  readonly log: (count: number, sizeBytes: number) => Promise<number[]>;
  readonly keptBytesMax: () => number;
} {
  let logIndex = 0;
  const requested: number[] = [];
  let keptBytesMax = 0;
  const snapshotter = new Snapshotter(
    {
      node: {
        compact: (_snapshot, _compactIndex, bytesMax) => {
          keptBytesMax = bytesMax ?? Infinity;
        },
        releaseSnapshotData: () => undefined,
        snapshotMetaAt: (index) => ({ logIndex: index, term: 1, membership: EMPTY_MEMBERSHIP }),
      },
      wal: { removeBefore: () => Promise.resolve() },
      snapshots: { save: () => Promise.resolve(), removeOld: () => Promise.resolve() },
      logger: pino({ level: 'silent' }),
      intervalEntries: 100,
      keepEntries: 5,
      requestSnapshot: (index) => {
        requested.push(index);
      },
    },
    0,
  );
  return {
    log: async (count, sizeBytes) => {
      const before = requested.length;
      for (let i = 0; i < count; i += 1) {
        logIndex += 1;
        snapshotter.onDelivered(sizeBytes);
        const requestedBefore = requested.length;
        snapshotter.onApplied(logIndex);
        if (requested.length > requestedBefore) {
          await snapshotter.onData(logIndex, new Uint8Array(snapshotBytes));
        }
      }
      return requested.slice(before);
    },
    keptBytesMax: () => keptBytesMax,
  };
}

test('takes a snapshot at each interval of small entries', async () => {
  expect(await newSnapshotter(1000).log(250, 300)).toEqual([100, 200]);
});

test('takes a snapshot when large entries reach the memory limit', async () => {
  const { log, keptBytesMax } = newSnapshotter(1000);
  expect(await log(200, MIB)).toEqual([64, 128, 192]);
  expect(keptBytesMax()).toBe(64 * MIB);
});

test('lets the log grow to the size of a large snapshot before it takes the next', async () => {
  const { log, keptBytesMax } = newSnapshotter(80 * MIB);
  expect(await log(230, MIB)).toEqual([64, 144, 224]);
  expect(keptBytesMax()).toBe(80 * MIB);
});
