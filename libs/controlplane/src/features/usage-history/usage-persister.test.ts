import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import type { Timers } from '@skep/kernel';

import { encodePage } from './usage-file.ts';
import { UsageHistory, type UsageChanges } from './usage-history.ts';
import { UsagePersister } from './usage-persister.ts';
import { UsageReplica } from './usage-replica.ts';
import { UsageReplicator } from './usage-replicator.ts';

const MINUTE = 60_000;
const START = 500_000 * 60 * MINUTE;
const timers: Timers = {
  after: (_delayMs, run) => {
    const immediate = setImmediate(run);
    return () => clearImmediate(immediate);
  },
};

let root: string;
let directory: string;
let nowMs: number;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skep-usage-'));
  directory = join(root, 'usage');
  nowMs = START;
});

afterEach(() => {
  rmSync(root, { recursive: true, force: true });
});

/** Starts a manager's history on the directory. Nothing stops the previous one, as after SIGKILL. */
async function start() {
  const replica = new UsageReplica(new UsageHistory(), timers);
  const log = { debug: vi.fn(), info: vi.fn(), warn: vi.fn() };
  const clock = { nowMs: () => nowMs, monotonicMs: () => nowMs };
  const persister = new UsagePersister({ clock, timers, log }, replica, directory);
  await persister.reconcile();
  /** Samples and saves once a minute. */
  const run = async (minutes: number): Promise<void> => {
    for (let minute = 0; minute < minutes; minute += 1) {
      sample(replica, 1);
      await persister.reconcile();
    }
  };
  return { replica, persister, log, run };
}

function sample(replica: UsageReplica, minutes: number): void {
  for (const untilMs = nowMs + minutes * MINUTE; nowMs < untilMs; nowMs += MINUTE / 2) {
    replica.history.record('cluster', 'all', nowMs, [2]);
    replica.history.record('task', 't1', nowMs, [1]);
  }
  replica.position = { untilMs: nowMs };
}

/** Returns the task's CPU usage in each minute since the start, with `-` for a gap. */
function minutesOf({ history }: UsageReplica): string {
  const steps = history.read('task', 't1', { fromMs: START, untilMs: nowMs, nowMs });
  return (steps?.column(0, 0) ?? []).map((value) => value?.toFixed(0) ?? '-').join('');
}

const paths = (): string[] =>
  readdirSync(directory)
    .sort()
    .map((name) => join(directory, name));

test('restores the history after each crash, with a gap for the downtime', async () => {
  await (await start()).run(3);
  nowMs += 2 * MINUTE;
  await (await start()).run(2);
  const { replica, log } = await start();
  expect(minutesOf(replica)).toBe('111--11');
  expect(log.warn).not.toHaveBeenCalled();
});

test('writes small deltas, and replaces them with a checkpoint that has the last day', async () => {
  const { replica, run } = await start();
  sample(replica, 300);
  await run(61);
  const [checkpoint = 0, ...deltas] = paths().map((path) => statSync(path).size);
  expect(deltas).toHaveLength(60);
  expect(Math.max(...deltas)).toBeLessThan(checkpoint / 10);
  await run(1);
  expect(paths()).toHaveLength(1);
  expect(minutesOf((await start()).replica)).toBe('1'.repeat(13));
});

test('writes nothing while there are no new samples', async () => {
  const { persister, run } = await start();
  expect(paths()).toEqual([]);
  await run(1);
  await persister.reconcile();
  expect(paths()).toHaveLength(1);
});

test('saves older steps that a follower backfilled', async () => {
  const follower = new UsageReplica(new UsageHistory(), timers);
  sample(follower, 2);
  const { replica, run } = await start();
  await run(1);
  await replica.backfill(follower.page({ sinceMs: 0, after: '' }, nowMs));
  await run(1);
  expect(minutesOf((await start()).replica)).toBe('1111');
});

const pageWith = (fields: object): Buffer =>
  encodePage({ untilMs: START, widths: {}, series: [], ...fields });

test.each<[string, (file: Buffer) => Buffer, string]>([
  ['is empty', () => Buffer.alloc(0), 'unknown format'],
  ['has a newer format', (file) => Buffer.concat([Buffer.from('SKU2'), file.subarray(4)]), 'unknown format'],
  ['is truncated', (file) => file.subarray(0, -1), 'checksum mismatch'],
  ['has a changed byte', (file) => file.fill(0xff, 20, 21), 'checksum mismatch'],
  ['has other fields', () => pageWith({ series: [{ key: 1 }] }), 'invalid page'],
  ['is from the future', () => pageWith({ untilMs: START + 60 * MINUTE }), 'in the future'],
])('logs and ignores a file that %s, and loads the others', async (_name, damage, reason) => {
  await (await start()).run(3);
  const path = paths()[1]!;
  writeFileSync(path, damage(readFileSync(path)));
  const { replica, log, run } = await start();
  expect(minutesOf(replica)).toBe('1-1');
  expect(log.warn.mock.calls).toEqual([
    [{ path, err: expect.stringContaining(reason) as string }, 'ignoring an unreadable usage history file'],
  ]);
  await run(1);
  expect(paths()).toHaveLength(1);
});

test('removes the temporary file of an interrupted write', async () => {
  mkdirSync(directory);
  writeFileSync(join(directory, '000000000001.usage.0a1b2c3d.tmp'), 'SKU1');
  await start();
  expect(paths()).toEqual([]);
});

test('saves the entire history after a failed write', async () => {
  const { replica, persister, run } = await start();
  await run(1);
  rmSync(directory, { recursive: true });
  sample(replica, 1);
  await expect(persister.reconcile()).rejects.toThrow('ENOENT');
  await run(1);
  expect(minutesOf((await start()).replica)).toBe('111');
});

test('a follower backfills the downtime of a leader that was elected right after its restart', async () => {
  const before = await start();
  await before.run(2);
  const follower = new UsageReplica(new UsageHistory(), timers);
  await follower.merge(before.replica.page({ sinceMs: 0, after: '' }, nowMs));
  sample(follower, 3);
  const { replica: leader } = await start();
  expect(minutesOf(leader)).toBe('11---');
  const backfill = vi.fn((page: UsageChanges) => leader.backfill(page).then(() => true));
  const replicator = new UsageReplicator(
    {
      leader: () => ({ nodeId: 'leader', term: 2 }),
      fetch: (request) => Promise.resolve(leader.page(request, nowMs)),
      backfill,
    },
    follower,
    { signal: new AbortController().signal, wake: vi.fn() },
  );
  for (let pass = 0; pass < 3; pass += 1) {
    await replicator.reconcile();
  }
  expect(minutesOf(leader)).toBe('11111');
  expect(backfill).toHaveBeenCalledOnce();
});
