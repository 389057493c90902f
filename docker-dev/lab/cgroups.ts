import { existsSync, readFileSync, readdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the cgroup mount points: one for v2, one per controller for v1. */
function hierarchies(): string[] {
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([, , type]) => type === 'cgroup' || type === 'cgroup2')
    .map(([, path]) => path ?? '')
    .filter((path) => path !== '');
}

/** Removes a cgroup and its descendants in all hierarchies. Skips groups that still contain processes. */
export function removeCgroup(group: string): void {
  for (const root of hierarchies()) {
    const path = join(root, group);
    if (existsSync(path)) {
      removeTree(path);
    }
  }
}

/** Returns the paths at which a cgroup still exists. */
export function remainingCgroups(group: string): string[] {
  return hierarchies()
    .map((root) => join(root, group))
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
