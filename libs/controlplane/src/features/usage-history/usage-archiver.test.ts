import { processTimers } from '@skep/io/timers';
import { ManualClock } from '@skep/kernel';
import { expect, test, vi } from 'vitest';

import { UsageArchiver, type UsageArchive } from './usage-archiver.ts';
import { UsageHistory } from './usage-history.ts';
import { UsageReplica } from './usage-replica.ts';

const HOUR = 3_600_000;
const NOW = 500_000.5 * HOUR;
const SERVICES = 2_000;

function setUp(insert: UsageArchive['insert']) {
  const replica = new UsageReplica(new UsageHistory(), processTimers);
  replica.position = { untilMs: NOW };
  const archive = { isAvailable: () => true, insert, removeBefore: vi.fn(() => Promise.resolve()) };
  const ports = { clock: new ManualClock(NOW), timers: processTimers, archive };
  return { ...ports, replica, history: replica.history, archiver: new UsageArchiver(ports, replica) };
}

test('inserts thousands of services in batches, and skips hours without samples', async () => {
  const sizes: number[] = [];
  const { history, archiver } = setUp((rows) => Promise.resolve(void sizes.push(rows.length)));
  history.record('cluster', 'all', NOW - HOUR, [1]);
  for (let index = 0; index < SERVICES; index += 1) {
    history.record('service', `s${String(index)}`, NOW - HOUR, [1]);
  }
  const read = vi.spyOn(history, 'read');
  await archiver.reconcile();
  expect(sizes).toEqual([500, 500, 500, 500, 1]);
  // Once for each hour of the day, once for the retention, and once for each target in the hour that has samples.
  expect(read).toHaveBeenCalledTimes(24 + 1 + 1 + SERVICES);
});

test('archives older hours that are backfilled during an insert', async () => {
  const older = new UsageHistory();
  older.record('cluster', 'all', NOW - 5 * HOUR, [1]);
  older.record('cluster', 'all', NOW - 4 * HOUR, [1]);
  const hoursAgo = new Set<number>();
  const { replica, history, archiver } = setUp(async (rows) => {
    if (hoursAgo.size === 0) {
      await replica.backfill(older.changes({ sinceMs: 0 }, { nowMs: NOW, bytesMax: 2 ** 20 }));
    }
    rows.forEach(({ at }) => hoursAgo.add((NOW - at.getTime()) / HOUR));
  });
  history.record('cluster', 'all', NOW - 2 * HOUR, [1]);
  history.record('cluster', 'all', NOW - HOUR, [1]);
  await archiver.reconcile();
  await archiver.reconcile();
  expect(hoursAgo).toContain(5.5);
});

test('a clock that jumps ahead deletes nothing, and archiving continues after the correction', async () => {
  const insert = vi.fn(() => Promise.resolve());
  const { history, archiver, archive, clock } = setUp(insert);
  clock.advance(2000 * HOUR);
  history.record('cluster', 'all', clock.nowMs(), [1]);
  await archiver.reconcile();
  expect(archive.removeBefore).not.toHaveBeenCalled();
  clock.advance(-2000 * HOUR);
  history.record('cluster', 'all', NOW, [1]);
  clock.advance(13 * HOUR);
  await archiver.reconcile();
  expect(insert).toHaveBeenCalledOnce();
  expect(archive.removeBefore).toHaveBeenCalledOnce();
});
