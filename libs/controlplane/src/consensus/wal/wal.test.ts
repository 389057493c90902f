import {
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import type { SwarmError } from '@skep/kernel';
import { initialMembership, type Entry, type SnapshotMeta } from '@skep/raft';

import { DataKeys } from './data-key.ts';
import { frameAt } from './frame.ts';
import type { LogImage } from './log-image.ts';
import type { WalRecord } from './wal-record.ts';
import { Wal } from './wal.ts';

let folder = '';
let keys: DataKeys;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'skep-wal-test-'));
  keys = DataKeys.openOrCreate(folder, undefined);
});
afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

const SEGMENT_BYTES = 4096;

async function open(): Promise<{ wal: Wal; image: LogImage }> {
  return Wal.open({ folder: join(folder, 'wal'), keys, segmentBytes: SEGMENT_BYTES });
}

function entry(logIndex: number, term: number, sizeBytes = 100): Entry {
  return { logIndex, term, kind: 'normal', data: new Uint8Array(sizeBytes).fill(logIndex) };
}

function append(entries: readonly Entry[], commit = 0): WalRecord {
  const term = entries.at(-1)?.term ?? 1;
  return { kind: 'append', position: undefined, entries, hardState: { term, vote: 1, commit } };
}

/** Writes entries 1 to `count`, one per write. */
async function fill(count: number): Promise<void> {
  const { wal } = await open();
  for (let i = 1; i <= count; i += 1) {
    await wal.write([append([entry(i, 1)], i - 1)]);
  }
  await wal.close();
}

async function indexes(snapshot?: SnapshotMeta): Promise<readonly number[]> {
  const { wal, image } = await open();
  await wal.close();
  return image.entriesAfter(snapshot).map((item) => item.logIndex);
}

function segments(): readonly string[] {
  return readdirSync(join(folder, 'wal'))
    .filter((name) => name.endsWith('.wal'))
    .sort()
    .map((name) => join(folder, 'wal', name));
}

/** Returns the offset of each frame in a segment. */
function frames(path: string): readonly number[] {
  const file = readFileSync(path);
  const offsets: number[] = [];
  for (let at = 0, frame = frameAt(file, at); frame !== undefined; frame = frameAt(file, at)) {
    offsets.push(at);
    at = frame.endOffset;
  }
  return offsets;
}

function flip(path: string, offset: number): void {
  const file = readFileSync(path);
  file[offset] = (file[offset] ?? 0) ^ 0x40;
  writeFileSync(path, file);
}

async function openError(): Promise<SwarmError> {
  return open().then(
    () => {
      throw new Error('it was accepted');
    },
    (error: unknown) => error as SwarmError,
  );
}

const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, i) => from + i);

describe('a snapshot without a reset record', () => {
  // The leader sent the snapshot, or the local disk was slower than those of a quorum.
  test.each([
    ['ends before it', 1],
    ['has another entry in its place', 9],
  ])('is the base for new entries if the log %s', async (_what, count) => {
    await fill(count);
    const snapshot = { logIndex: 5, term: 2, membership: initialMembership([]) };
    const first = await open();
    expect(first.image.entriesAfter(snapshot)).toEqual([]);
    await first.wal.write([first.image.resetTo(snapshot) ?? append([])]);
    await first.wal.write([append([entry(6, 2)])]);
    await first.wal.close();
    expect(await indexes(snapshot)).toEqual([6]);
    const reopened = await open();
    expect(reopened.image.resetTo(snapshot)).toBeUndefined();
    await reopened.wal.close();
  });
});

describe('written records', () => {
  test('are read back across many segments', async () => {
    await fill(60);
    expect(segments().length).toBeGreaterThan(2);
    const { wal, image } = await open();
    expect(image.entriesAfter(undefined).map((item) => item.logIndex)).toEqual(range(1, 60));
    expect(image.entriesAfter(undefined)[41]?.data).toEqual(Buffer.alloc(100, 42));
    expect(image.hardState).toEqual({ term: 1, vote: 1, commit: 59 });
    await wal.write([append([entry(61, 1)])]);
    await wal.close();
    expect(await indexes()).toEqual(range(1, 61));
  });

  test('replace earlier entries at the same index, across segments', async () => {
    await fill(40);
    const { wal } = await open();
    await wal.write([append([entry(20, 2), entry(21, 2)]), append([entry(21, 3)])]);
    await wal.close();
    const { image } = await open();
    const terms = image.entriesAfter(undefined).map((item) => item.term);
    expect(terms).toEqual([...range(1, 19).map(() => 1), 2, 3]);
  });

  test('may be larger than a segment', async () => {
    const { wal } = await open();
    await wal.write([append([entry(1, 1)])]);
    await wal.write([append([entry(2, 1, SEGMENT_BYTES * 3)])]);
    await wal.write([append([entry(3, 1)])]);
    await wal.close();
    expect(await indexes()).toEqual([1, 2, 3]);
  });

  test('are encrypted on disk', async () => {
    const { wal } = await open();
    const secret = Buffer.from('a secret that nobody may read');
    await wal.write([append([{ logIndex: 1, term: 1, kind: 'normal', data: secret }])]);
    await wal.close();
    for (const path of segments()) {
      expect(readFileSync(path).includes(secret)).toBe(false);
    }
  });

  test('cannot be read with another key', async () => {
    await fill(3);
    rmSync(join(folder, 'data-key.json'));
    keys = DataKeys.openOrCreate(folder, undefined);
    const error = await openError();
    expect(error.code).toBe('data_loss');
    expect(error.message).toContain('cannot be decrypted');
  });
});

describe('a power failure', () => {
  test('during the last write loses only that write, at any offset', async () => {
    await fill(5);
    const path = segments().at(-1) ?? '';
    const intact = readFileSync(path);
    const last = frames(path).at(-1) ?? 0;
    const end = frameAt(intact, last)?.endOffset ?? 0;
    for (let cut = last + 1; cut < end; cut += 7) {
      const torn = Buffer.from(intact);
      torn.fill(0, cut);
      writeFileSync(path, torn);
      expect(await indexes()).toEqual(range(1, 4));
      // The repaired file needs no further repair.
      const { wal } = await open();
      expect(wal.repairedBytes).toBe(0);
      await wal.close();
    }
  });

  test('leaves a log that accepts new writes', async () => {
    await fill(5);
    const path = segments().at(-1) ?? '';
    flip(path, (frames(path).at(-1) ?? 0) + 30);
    const { wal } = await open();
    expect(wal.repairedBytes).toBeGreaterThan(0);
    await wal.write([append([entry(5, 2)])]);
    await wal.close();
    const { image } = await open();
    expect(image.entriesAfter(undefined).map((item) => item.term)).toEqual([1, 1, 1, 1, 2]);
  });

  test('during the creation of a segment leaves a usable log', async () => {
    await fill(30);
    const path = segments().at(-1) ?? '';
    const before = await indexes();
    const file = readFileSync(path);
    const lost = frames(path).length - 1;
    file.fill(0, 10);
    writeFileSync(path, file);
    expect(await indexes()).toEqual(before.slice(0, before.length - lost));
    const next = before.length - lost + 1;
    const { wal } = await open();
    await wal.write([append([entry(next, 1)])]);
    await wal.removeBefore(next - 1);
    await wal.close();
    const meta = { logIndex: next - 1, term: 1, membership: initialMembership([]) };
    expect(await indexes(meta)).toEqual([next]);
  });
});

describe('corruption before the tail is rejected with its location and a remedy', () => {
  test('a flipped bit before intact records', async () => {
    await fill(8);
    const path = segments()[0] ?? '';
    flip(path, (frames(path)[2] ?? 0) + 40);
    const error = await openError();
    expect(error.code).toBe('data_loss');
    expect(error.message).toContain(
      `${path}, byte ${String(frames(path).length > 0 ? error.details['offset'] : '')}`,
    );
    expect(error.message).toContain('delete its data directory and join it again');
  });

  test('a flipped bit in the length of a record', async () => {
    await fill(8);
    const path = segments()[0] ?? '';
    flip(path, (frames(path)[2] ?? 0) + 6);
    expect((await openError()).message).toContain('intact records follow it');
  });

  test('in a segment that is not the last', async () => {
    await fill(60);
    const path = segments()[0] ?? '';
    flip(path, (frames(path).at(-1) ?? 0) + 30);
    expect((await openError()).message).toContain('later segments follow');
  });

  test('a missing segment', async () => {
    await fill(60);
    rmSync(segments()[1] ?? '');
    expect((await openError()).message).toContain('is missing');
  });

  test('a truncated segment', async () => {
    await fill(60);
    const path = segments()[1] ?? '';
    truncateSync(path, frames(path).at(-1) ?? 0);
    expect((await openError()).message).toMatch(/is missing|does not start where/);
  });

  test('does not modify the files', async () => {
    await fill(8);
    const path = segments()[0] ?? '';
    flip(path, (frames(path)[2] ?? 0) + 40);
    const before = readFileSync(path);
    await openError();
    expect(readFileSync(path).equals(before)).toBe(true);
  });
});

describe('snapshots and the log', () => {
  const membership = initialMembership([]);

  test("removes the segments that a snapshot covers, and retains the snapshot's entry", async () => {
    await fill(60);
    const { wal } = await open();
    const before = segments().length;
    await wal.removeBefore(45);
    await wal.close();
    expect(segments().length).toBeLessThan(before);
    expect(await indexes({ logIndex: 45, term: 1, membership })).toEqual(range(46, 60));
  });

  test('rejects a log that starts after the snapshot', async () => {
    await fill(60);
    const { wal } = await open();
    await wal.removeBefore(45);
    await wal.close();
    const { image } = await open();
    expect(() => image.entriesAfter({ logIndex: 3, term: 1, membership })).toThrow(
      'the newest snapshot is at index 3',
    );
    expect(() => image.entriesAfter(undefined)).toThrow('there is no snapshot');
  });

  test("discards a log that conflicts with the leader's snapshot", async () => {
    await fill(10);
    // The crash occurred after the snapshot was saved and before the log was reset.
    expect(await indexes({ logIndex: 8, term: 2, membership })).toEqual([]);
    expect(await indexes({ logIndex: 500, term: 2, membership })).toEqual([]);
    const { wal } = await open();
    const position = { logIndex: 500, term: 2 };
    await wal.write([{ kind: 'reset', position, entries: [entry(501, 2)], hardState: undefined }]);
    await wal.close();
    expect(await indexes({ logIndex: 500, term: 2, membership })).toEqual([501]);
  });
});

test('a write can be retried after it waited for a key rotation that found the disk full', async () => {
  const { wal } = await open();
  symlinkSync('/dev/full', join(folder, 'wal', 'spare.tmp'));
  const records = [append([entry(1, 1)])];
  const failure = { status: 'rejected', reason: { code: 'ENOSPC' } };
  expect(await Promise.allSettled([wal.reencrypt(), wal.write(records)])).toMatchObject([failure, failure]);
  await wal.write(records);
  await wal.close();
  expect(await indexes()).toEqual([1]);
});
