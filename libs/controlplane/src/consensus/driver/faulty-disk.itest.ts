import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { prepareWorkerModule } from '@skep/io/worker-module';
import { until } from '@skep/kernel/testing';
import { afterEach, describe, expect, test } from 'vitest';

import { TestGroup, type TestMember } from '../../testing/test-group.ts';
import { TICK_MS } from './thread/raft-timing.ts';

let group: TestGroup | undefined;
afterEach(async () => {
  await group?.close();
  group = undefined;
});

const TIMEOUT = { timeoutMs: 20_000 };
const threadUrl = prepareWorkerModule('./testing/faulty-disk-thread', import.meta.url);

/** Injects a disk fault into a member. See testing/faulty-disk-thread.ts. */
function setDisk(member: TestMember, fault: 'full' | 'ok' | 'metadata' | `stall ${number}` | number): void {
  const file = join(group?.folder ?? '', `${member.nodeId}.disk`);
  if (fault === 'ok') {
    rmSync(file, { force: true });
  } else {
    writeFileSync(file, String(fault));
  }
}

async function threeOnFaultyDisks(): Promise<{ leader: TestMember; others: readonly string[] }> {
  group = await TestGroup.create({ threadUrl });
  await group.grow(3);
  const leader = await group.leader();
  await leader.handle.propose(Buffer.from('before'), TIMEOUT);
  return { leader, others: ['n1', 'n2', 'n3'].filter((nodeId) => nodeId !== leader.nodeId) };
}

describe('a leader with a faulty disk', { timeout: 60_000 }, () => {
  test('transfers leadership when the disk is full, reports it, and catches up without data loss', async () => {
    const { leader, others } = await threeOnFaultyDisks();
    setDisk(leader, 'full');
    const inFlight = leader.handle.propose(Buffer.from('x'), TIMEOUT).catch(() => undefined);
    const next = (await group?.leader(others)) as TestMember;
    expect(leader.handle.status().disk).toBe('full');
    const { logIndex } = await next.handle.propose(Buffer.from('meanwhile'), TIMEOUT);
    expect(leader.lastIndex).toBeLessThan(logIndex);
    setDisk(leader, 'ok');
    await until('it has room and all that it missed', () => leader.lastIndex >= logIndex);
    await until('it says so', () => leader.handle.status().disk === 'ok');
    await inFlight;
    expect(leader.applied.at(-1)).toBe('meanwhile');
    expect(leader.applied).toEqual(next.applied);
    await next.handle.transferLeadership(leader.nodeId);
    await leader.handle.propose(Buffer.from('leads again'), TIMEOUT);
  });

  test('transfers leadership to an up-to-date member when writes stall', async () => {
    const { leader, others } = await threeOnFaultyDisks();
    const { term } = leader.handle.status();
    setDisk(leader, 4_000);
    const late = leader.handle.propose(Buffer.from('x'), TIMEOUT).catch(() => undefined);
    const next = (await group?.leader(others)) as TestMember;
    await next.handle.propose(Buffer.from('quick'), TIMEOUT);
    expect(next.handle.status().term).toBe(term + 1);
    setDisk(leader, 'ok');
    await until('the slow one has it', () => leader.applied.includes('quick'), 20_000);
    await late;
    expect(leader.applied).toEqual(next.applied);
  });

  test('as the only member, reports the full disk and leads again when space is freed', async () => {
    group = await TestGroup.create({ threadUrl });
    const only = await group.grow(1);
    await only.handle.propose(Buffer.from('before'), TIMEOUT);
    setDisk(only, 'full');
    const inFlight = only.handle
      .propose(Buffer.from('kept'), TIMEOUT)
      .catch((error: unknown) => String(error));
    await until('it says so', () => only.handle.status().disk === 'full');
    await until('it steps down', () => only.handle.status().role !== 'leader');
    await expect(only.handle.propose(Buffer.from('y'), TIMEOUT)).rejects.toThrow(
      'the disk of this manager is full',
    );
    setDisk(only, 'ok');
    await until('it leads again', () => only.handle.status().role === 'leader');
    await only.handle.propose(Buffer.from('after'), TIMEOUT);
    await inFlight;
    expect(only.applied).toEqual(['before', 'kept', 'after']);
  });
});

describe('there is no election', { timeout: 90_000 }, () => {
  async function expectSameTerm(
    fault: (leader: TestMember, all: TestMember[]) => Promise<unknown>,
  ): Promise<void> {
    group = await TestGroup.create({ threadUrl, tickMs: TICK_MS, snapshotIntervalEntries: 10 });
    await group.grow(3);
    const leader = await group.leader();
    const { term } = leader.handle.status();
    const all = [...group.members.values()];
    await fault(leader, all);
    all.forEach((member) => setDisk(member, 'ok'));
    const { logIndex } = await leader.handle.propose(Buffer.from('after'), TIMEOUT);
    await until(
      'all members apply the entry',
      () => all.every(({ lastIndex }) => lastIndex >= logIndex),
      20_000,
    );
    expect(all.map(({ handle }) => handle.status().term)).toEqual([term, term, term]);
  }

  async function stall(member: TestMember, durationMs: number): Promise<void> {
    setDisk(member, `stall ${durationMs}`);
    await until('the stall ends', () => !existsSync(join(group!.folder, `${member.nodeId}.disk`)), 20_000);
  }

  test('when the leader stalls for longer than the election timeout', () =>
    expectSameTerm((leader) => stall(leader, 1_200)));

  test('when all members stall during a write', () =>
    expectSameTerm(async (leader, all) => {
      setDisk(leader, 500);
      const proposed = leader.handle.propose(Buffer.from('x'), TIMEOUT);
      await until('the write starts', () => all.some((member) => member.applied.includes('x')));
      await Promise.all([proposed, ...all.map((member) => stall(member, 3_000))]);
    }));

  test('when all disks are slow', () =>
    expectSameTerm(async (leader, all) => {
      all.forEach((member) => setDisk(member, 1_700));
      await leader.handle.propose(Buffer.from('x'), TIMEOUT);
      await leader.handle.propose(Buffer.from('y'), TIMEOUT);
      expect(leader.handle.status().disk).toBe('slow');
    }));

  test('when the disk is slow during a log rollover, a snapshot and a compaction', () =>
    expectSameTerm(async (leader) => {
      setDisk(leader, 'metadata');
      for (let i = 0; i < 30; i += 1) {
        await leader.handle.propose(Buffer.alloc(i < 18 ? 512 * 1024 : 1, 'x'), TIMEOUT);
      }
      expect(leader.snapshotsTaken).toBeGreaterThan(0);
    }));
});

test('a leader that hangs is replaced', { timeout: 60_000 }, async () => {
  const { leader, others } = await threeOnFaultyDisks();
  const { term } = leader.handle.status();
  setDisk(leader, 'stall 6000');
  expect((await group!.leader(others)).handle.status().term).toBeGreaterThan(term);
});
