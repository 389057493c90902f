import {
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

import { errnoOf, readTextIfPresent } from '@skep/io/fs';

import { waitUntil } from './processes.ts';

/** Returns the cgroup mount points: one for v2, one per controller for v1. */
function hierarchies(): string[] {
  return (readTextIfPresent('/proc/self/mounts') ?? '')
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([, , type]) => type === 'cgroup' || type === 'cgroup2')
    .map(([, path]) => path ?? '')
    .filter((path) => path !== '');
}

/** Removes a cgroup and its descendants in all hierarchies. Skips groups that still contain processes. */
export function removeCgroup(group: string): void {
  remainingCgroups(group).forEach(removeTree);
}

/** Creates a top-level cgroup with a multiple of the default CPU weight. */
export function createWeightedCgroup(group: string, factor: number): void {
  for (const root of hierarchies()) {
    const isV2 = /\bcpu\b/.test(readTextIfPresent(join(root, 'cgroup.subtree_control')) ?? '');
    if (isV2 || existsSync(join(root, 'cpu.shares'))) {
      mkdirSync(join(root, group), { recursive: true });
      writeFileSync(
        join(root, group, isV2 ? 'cpu.weight' : 'cpu.shares'),
        String(factor * (isV2 ? 100 : 1024)),
      );
    }
  }
}

/**
 * Kills the processes of cgroups and their descendants in all hierarchies, and removes the cgroups. They are handled
 * together, because the init of a host cannot exit before its paused containers.
 */
export async function destroyCgroups(groups: readonly string[]): Promise<void> {
  const isRemoved = (): boolean => {
    try {
      groups.flatMap(remainingCgroups).forEach(killTree);
      groups.forEach(removeCgroup);
    } catch (error) {
      // A process or a cgroup disappeared after it was listed.
      if (!['ESRCH', 'ENOENT', 'ENODEV'].includes(errnoOf(error))) {
        throw error;
      }
    }
    return groups.flatMap(remainingCgroups).length === 0;
  };
  await waitUntil(`removal of the cgroups ${groups.join(', ')}`, isRemoved, {
    timeoutMs: 60_000,
    everyMs: 100,
  });
}

function killTree(path: string): void {
  // With cgroup v1, a frozen process cannot exit.
  globSync(`${path}/**/freezer.state`).forEach((file) => writeFileSync(file, 'THAWED'));
  const pids = globSync(`${path}/**/cgroup.procs`).flatMap((file) => readFileSync(file, 'utf8').split('\n'));
  // A process of another PID namespace is listed as 0.
  pids
    .map(Number)
    .filter((pid) => pid > 0)
    .forEach((pid) => process.kill(pid, 'SIGKILL'));
}

/** Returns the paths at which a cgroup still exists, or the sibling that swarmd creates for itself. */
export function remainingCgroups(group: string): string[] {
  return hierarchies()
    .flatMap((root) => [join(root, group), join(root, `${group}-system`)])
    .filter((path) => existsSync(path));
}

function removeTree(path: string): void {
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isDirectory()) {
      removeTree(join(path, entry.name));
    }
  }
  try {
    rmdirSync(path);
  } catch (error) {
    if (
      (error as NodeJS.ErrnoException).code !== 'EBUSY' &&
      (error as NodeJS.ErrnoException).code !== 'ENOENT'
    ) {
      throw error;
    }
  }
}
