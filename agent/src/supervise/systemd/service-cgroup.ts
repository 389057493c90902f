import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { Mutex } from '@skep/io/concurrency';
import { errorMessage, parseProcStat } from '@skep/kernel';

import { parseMemberships, type CgroupHost } from '../../engine/runtime/cgroup-host.ts';

/**
 * The target cgroup, under the container cgroup parent. It must stay a leaf: on cgroup v2 only leaves can hold
 * processes.
 */
export const MONITOR_CGROUP = 'monitors';
const MONITOR = 'conmon';
/** A swarmd that was killed may not have moved it. */
const TUNNEL = 'wireguard-go';
/** Debounce delay. Containers often start together, and moving many processes costs about as much as moving one. */
const DEBOUNCE_MS = 200;

/** A cgroup of the service, and the target for processes that must outlive the service. */
export interface CgroupMove {
  readonly from: string;
  readonly to: string;
}

export interface ProcessInfo {
  readonly name: string;
  readonly parent: number;
}

/**
 * Returns a move for each hierarchy in which this process is in a service cgroup. `membership` is the content of
 * /proc/self/cgroup.
 */
export function planCgroupMoves(
  host: CgroupHost,
  membership: string,
  cgroupParent: string,
): readonly CgroupMove[] {
  return parseMemberships(membership).flatMap(({ controllers, path }) => {
    const name = controllers[0]?.replace(/^name=/, '') ?? '';
    const unified = host.version === 2 ? host.hierarchies['unified'] : '/sys/fs/cgroup/unified';
    const root = name === '' ? unified : host.hierarchies[name];
    return root === undefined || !path.endsWith('.service')
      ? []
      : [{ from: join(root, path), to: join(root, cgroupParent, MONITOR_CGROUP) }];
  });
}

/**
 * Returns the conmon and wireguard-go processes among `pids`. The children of conmon are skipped, because the runtime is
 * about to move them to the container's cgroup.
 */
export function selectMonitors(
  pids: readonly number[],
  infoOf: (pid: number) => ProcessInfo | undefined,
): readonly number[] {
  return pids.filter((pid) => {
    const info = infoOf(pid);
    return info?.name === TUNNEL || (info?.name === MONITOR && infoOf(info.parent)?.name !== MONITOR);
  });
}

/**
 * Moves container monitors out of swarmd's service cgroup, which has priority and which systemd kills on stop. A move
 * blocks process creation on the host for milliseconds, so it runs after a container start, not during it.
 */
export class ServiceCgroup {
  readonly #moves: readonly CgroupMove[];
  readonly #log: Pick<Logger, 'warn'>;
  #timer: NodeJS.Timeout | undefined;
  readonly #moving = new Mutex();

  constructor(moves: readonly CgroupMove[], log: Pick<Logger, 'warn'>) {
    this.#moves = moves;
    this.#log = log;
  }

  /** Schedules a move after a container has started. */
  scheduleMove(): void {
    if (this.#moves.length > 0 && this.#timer === undefined) {
      this.#timer = setTimeout(() => {
        this.#timer = undefined;
        void this.clear();
      }, DEBOUNCE_MS).unref();
    }
  }

  /** Moves another process that must outlive the service. Its later children follow it. */
  move(pid: number): void {
    for (const { from, to } of this.#moves) {
      try {
        createCgroup(to);
        writeFileSync(join(to, 'cgroup.procs'), String(pid));
      } catch (error) {
        this.#log.warn(
          { cgroup: from, pid, err: errorMessage(error) },
          'failed to move a process out of the service cgroup; it may be killed when the service stops',
        );
      }
    }
  }

  /** Moves all monitors that are still in the service's cgroup. */
  clear(): Promise<void> {
    return this.#moving.run(() => this.#clear());
  }

  /** Moves the remaining monitors, and removes the target cgroup if it is empty. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await this.clear();
    for (const { to } of this.#moves) {
      try {
        rmdirSync(to);
      } catch {
        // Containers are still running.
      }
    }
  }

  async #clear(): Promise<void> {
    for (const { from, to } of this.#moves) {
      try {
        const pids = readFileSync(join(from, 'cgroup.procs'), 'utf8').split('\n').map(Number);
        const monitors = selectMonitors(
          pids.filter((pid) => pid > 0),
          readProcessInfo,
        );
        if (monitors.length > 0) {
          createCgroup(to);
        }
        for (const pid of monitors) {
          await writeFile(join(to, 'cgroup.procs'), String(pid)).catch(ignoreExited);
        }
      } catch (error) {
        this.#log.warn(
          { cgroup: from, err: errorMessage(error) },
          'failed to move container monitors out of the service cgroup; they may be killed when the service stops',
        );
      }
    }
  }
}

function createCgroup(directory: string): void {
  mkdirSync(directory, { recursive: true });
  // On cgroup v1 a new cpuset is empty, and accepts no processes until it has CPUs and memory nodes.
  for (const file of ['cpuset.cpus', 'cpuset.mems']) {
    for (const group of [join(directory, '..'), directory]) {
      inheritFromParent(group, file);
    }
  }
}

function inheritFromParent(group: string, file: string): void {
  try {
    if (readFileSync(join(group, file), 'utf8').trim() === '') {
      writeFileSync(join(group, file), readFileSync(join(group, '..', file), 'utf8'));
    }
  } catch {
    // Not the cpuset hierarchy, or cgroup v2, where an empty value inherits from the parent.
  }
}

function ignoreExited(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ESRCH') {
    throw error;
  }
}

function readProcessInfo(pid: number): ProcessInfo | undefined {
  try {
    const text = readFileSync(`/proc/${String(pid)}/stat`, 'utf8');
    const name = text.slice(text.indexOf('(') + 1, text.lastIndexOf(')'));
    return { name, parent: parseProcStat(text).parent };
  } catch {
    return undefined;
  }
}
