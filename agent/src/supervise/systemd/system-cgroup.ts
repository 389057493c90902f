import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

import type { Logger } from 'pino';

import { errorMessage } from '@skep/kernel';

import { parseMemberships, type CgroupHost } from '../../engine/runtime/cgroup-host.ts';
import { MONITOR_CGROUP, type CgroupMove } from './service-cgroup.ts';

const CONTROLLERS: readonly string[] = ['cpu', 'io', 'memory'];

/** The values of skep.slice. Which files exist depends on the cgroup version and the I/O scheduler. */
const SETTINGS: Readonly<Record<string, number>> = {
  'cpu.weight': 500,
  'cpu.shares': 5120,
  'io.weight': 500,
  'io.bfq.weight': 500,
  'blkio.bfq.weight': 500,
  'memory.low': 512 * 1024 ** 2,
};

/**
 * Returns the cgroup that replaces skep.slice if swarmd is not a service (`from`), in each hierarchy. It is a sibling of
 * the containers' parent, because weights apply only among siblings. `membership` is the content of /proc/self/cgroup.
 */
export function planSystemCgroup(
  host: CgroupHost,
  membership: string,
  cgroupParent: string,
): readonly CgroupMove[] {
  // systemd could no longer stop a unit that runs swarmd through a wrapper.
  if (host.version === 2 && parseMemberships(membership).some(({ path }) => path.endsWith('.service'))) {
    return [];
  }
  return (host.version === 2 ? ['unified'] : ['cpu', 'blkio'])
    .flatMap((name) => host.hierarchies[name] ?? [])
    .map((root) => ({
      from: join(root, `${resolve(cgroupParent)}-system`),
      to: join(root, cgroupParent, MONITOR_CGROUP),
    }));
}

/** Moves this process to a new or existing cgroup with priority. Returns false if the host does not allow it. */
export function enterSystemCgroup(directory: string, log: Pick<Logger, 'warn'>): boolean {
  try {
    mkdirSync(directory, { recursive: true });
    enableControllers(dirname(directory));
    for (const [file, value] of Object.entries(SETTINGS)) {
      if (existsSync(join(directory, file))) {
        writeFileSync(join(directory, file), String(value));
      }
    }
    writeFileSync(join(directory, 'cgroup.procs'), String(process.pid));
    return true;
  } catch (error) {
    log.warn(
      { cgroup: directory, err: errorMessage(error) },
      'failed to enter the system cgroup; busy containers can delay heartbeats',
    );
    return false;
  }
}

/** On cgroup v2, a cgroup has only the controllers that all of its ancestors enable. */
function enableControllers(directory: string): void {
  const file = join(directory, 'cgroup.controllers');
  if (existsSync(file)) {
    enableControllers(dirname(directory));
    const names = readFileSync(file, 'utf8')
      .split(/\s/)
      .filter((name) => CONTROLLERS.includes(name));
    writeFileSync(join(directory, 'cgroup.subtree_control'), names.map((name) => `+${name}`).join(' '));
  }
}
