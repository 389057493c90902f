import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { observeCgroups, type CgroupHost } from './cgroup-host.ts';
import { CgroupLock, cgroupOf } from './cgroup-lock.ts';

/*
 * Checks against the real hierarchy that the warm-up never changes this process's cgroup, even if something else has
 * moved the process.
 */

const host = observeCgroups();
const freezer = host.hierarchies['freezer'] ?? '';
const withVersion1 = test.runIf(host.version === 1);

const ownCgroups = (): string => readFileSync('/proc/self/cgroup', 'utf8');

async function openLock(cgroups: CgroupHost = host): Promise<CgroupLock> {
  const lock = await CgroupLock.open(cgroups);
  onTestFinished(() => lock.close());
  return lock;
}

/** Creates an empty cgroup for one test, and moves this process back afterwards. */
function otherCgroup(): string {
  const home = join(freezer, cgroupOf(ownCgroups(), 'freezer') ?? '/');
  const other = join(home, `skep-test-lock-${String(process.pid)}`);
  mkdirSync(other);
  onTestFinished(() => {
    moveTo(home);
    rmdirSync(other);
  });
  return other;
}

function moveTo(directory: string): void {
  writeFileSync(join(directory, 'cgroup.procs'), String(process.pid));
}

test('warms up repeatedly on cgroup v1 only, without moving the process', async () => {
  const before = ownCgroups();
  const lock = await openLock();
  expect([await lock.warmUp(), await lock.warmUp()]).toEqual([host.version === 1, host.version === 1]);
  expect(ownCgroups()).toBe(before);
});

test('shares one warm-up between concurrent starts, and skips it after close', async () => {
  const lock = await openLock();
  const first = lock.warmUp();
  expect(lock.warmUp()).toBe(first);
  await lock.close();
  expect([await first, await lock.warmUp()]).toEqual([host.version === 1, false]);
});

withVersion1('does not undo a migration by another program', async () => {
  const lock = await openLock();
  moveTo(otherCgroup());
  const moved = ownCgroups();
  expect(await lock.warmUp()).toBe(false);
  expect(ownCgroups()).toBe(moved);
});

withVersion1('does not migrate if the path names another cgroup, as in a namespace', async () => {
  const before = ownCgroups();
  const lock = await openLock({ ...host, hierarchies: { freezer: otherCgroup() } });
  expect(await lock.warmUp()).toBe(false);
  expect(ownCgroups()).toBe(before);
});
