import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Logger } from 'pino';

import { Mutex } from '@skep/io/concurrency';
import { errorMessage } from '@skep/kernel';

import { parseMemberships, type CgroupHost } from '../engine/runtime/cgroup-host.ts';

/** Below the containers' cgroup. It never has groups of its own: in version 2 only such a one may hold processes. */
const NAME = 'monitors';
const MONITOR = 'conmon';
/** Several containers often start at once, and moving many processes costs hardly more than moving one. */
const PAUSE_MS = 200;

/** One cgroup of a service, and where what outlives the service goes. */
export interface Exit {
  readonly from: string;
  readonly to: string;
}

/** A process, as far as it matters where it belongs. */
export interface ProcessFacts {
  readonly name: string;
  readonly parent: number;
}

/**
 * Of every hierarchy in which this process is in a service's cgroup: that one, and the one for what outlives the service.
 * `membership` is the text of /proc/self/cgroup.
 */
export function exitsOf(host: CgroupHost, membership: string, cgroupParent: string): readonly Exit[] {
  return parseMemberships(membership).flatMap(({ controllers, path }) => {
    const name = controllers[0]?.replace(/^name=/, '') ?? '';
    const unified = host.version === 2 ? host.hierarchies['unified'] : '/sys/fs/cgroup/unified';
    const root = name === '' ? unified : host.hierarchies[name];
    return root === undefined || !path.endsWith('.service')
      ? []
      : [{ from: join(root, path), to: join(root, cgroupParent, NAME) }];
  });
}

/**
 * The processes that watch containers. What they start is left alone: the runtime is about to put it into the cgroup of
 * its container.
 */
export function monitorsAmong(
  pids: readonly number[],
  factsOf: (pid: number) => ProcessFacts | undefined,
): readonly number[] {
  return pids.filter((pid) => {
    const facts = factsOf(pid);
    return facts?.name === MONITOR && factsOf(facts.parent)?.name !== MONITOR;
  });
}

/**
 * Takes the monitors of containers out of the cgroup that systemd made for swarmd, and ends as a whole. The kernel lets
 * no program start anywhere while it moves one, for milliseconds: that happens after a start and never within it.
 */
export class ServiceCgroup {
  readonly #exits: readonly Exit[];
  readonly #log: Pick<Logger, 'warn'>;
  #timer: NodeJS.Timeout | undefined;
  readonly #moving = new Mutex();

  constructor(exits: readonly Exit[], log: Pick<Logger, 'warn'>) {
    this.#exits = exits;
    this.#log = log;
  }

  /** A container has started. */
  noticeStart(): void {
    if (this.#exits.length > 0 && this.#timer === undefined) {
      this.#timer = setTimeout(() => {
        this.#timer = undefined;
        void this.clear();
      }, PAUSE_MS).unref();
    }
  }

  /** Moves all monitors that are still in the service's cgroup. */
  clear(): Promise<void> {
    return this.#moving.run(() => this.#clear());
  }

  /** Moves the last ones. The cgroup goes when there is nothing in it. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await this.clear();
    for (const { to } of this.#exits) {
      try {
        rmdirSync(to);
      } catch {
        // Containers run on.
      }
    }
  }

  async #clear(): Promise<void> {
    for (const { from, to } of this.#exits) {
      try {
        const pids = readFileSync(join(from, 'cgroup.procs'), 'utf8').split('\n').map(Number);
        const monitors = monitorsAmong(
          pids.filter((pid) => pid > 0),
          readFacts,
        );
        if (monitors.length > 0) {
          makeGroup(to);
        }
        for (const pid of monitors) {
          await writeFile(join(to, 'cgroup.procs'), String(pid)).catch(ignoreEnded);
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

function makeGroup(directory: string): void {
  mkdirSync(directory, { recursive: true });
  // In version 1 the group of processors starts without any, and takes nobody then.
  for (const file of ['cpuset.cpus', 'cpuset.mems']) {
    for (const group of [join(directory, '..'), directory]) {
      copyFromAbove(group, file);
    }
  }
}

function copyFromAbove(group: string, file: string): void {
  try {
    if (readFileSync(join(group, file), 'utf8').trim() === '') {
      writeFileSync(join(group, file), readFileSync(join(group, '..', file), 'utf8'));
    }
  } catch {
    // Another hierarchy, or version 2, where an empty one means that of the group above.
  }
}

function ignoreEnded(error: NodeJS.ErrnoException): void {
  if (error.code !== 'ESRCH') {
    throw error;
  }
}

function readFacts(pid: number): ProcessFacts | undefined {
  try {
    const text = readFileSync(`/proc/${String(pid)}/stat`, 'utf8');
    const end = text.lastIndexOf(')');
    return {
      name: text.slice(text.indexOf('(') + 1, end),
      parent: Number(text.slice(end + 2).split(' ')[1]),
    };
  } catch {
    return undefined;
  }
}
