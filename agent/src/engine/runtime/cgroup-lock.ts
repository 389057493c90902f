import { open, readFile, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';

import { cgroupDirectory, parseMemberships, type CgroupHost } from './cgroup-host.ts';

const OWN_CGROUPS = '/proc/self/cgroup';
const OWN_CGROUPS_BYTES_MAX = 16 * 1024;
/** The engine requires this controller anyway, and it imposes no limits. */
const CONTROLLER = 'freezer';

/** This process's cgroup at startup, with its open files. */
interface CurrentCgroup {
  readonly cgroup: string;
  readonly cgroupsFile: FileHandle;
  readonly processesFile: FileHandle;
}

/** Returns the cgroup of a v1 controller from the content of `/proc/<pid>/cgroup`. */
export function cgroupOf(text: string, controller: string): string | undefined {
  return parseMemberships(text).find(({ controllers }) => controllers.includes(controller))?.path;
}

/**
 * Warms up the kernel's lock for cgroup migration. The first writer after an idle period waits for an RCU grace period
 * (10 ms or more), but writers that follow closely do not. On cgroup v1 the runtime migrates every new container, so
 * this process takes the lock first, by migrating to its current cgroup while the container is being prepared. On v2
 * crun needs no migration.
 */
export class CgroupLock {
  #current: CurrentCgroup | undefined;
  #move: Promise<boolean> | undefined;

  private constructor(current: CurrentCgroup | undefined) {
    this.#current = current;
  }

  static async open(host: CgroupHost): Promise<CgroupLock> {
    // If the files are inaccessible, starts are only slower.
    return new CgroupLock(
      host.version === 1 ? await openCurrentCgroup(host).catch(() => undefined) : undefined,
    );
  }

  /**
   * Starts a warm-up on a worker thread, unless one is in progress. Never rejects. Resolves to false if it was skipped.
   */
  warmUp(): Promise<boolean> {
    this.#move ??= this.#migrateInPlace()
      .catch(() => false)
      .finally(() => {
        this.#move = undefined;
      });
    return this.#move;
  }

  async close(): Promise<void> {
    const current = this.#current;
    this.#current = undefined;
    await this.#move;
    await Promise.all([current?.cgroupsFile.close(), current?.processesFile.close()]);
  }

  async #migrateInPlace(): Promise<boolean> {
    if (this.#current === undefined) {
      return false;
    }
    const { cgroup, cgroupsFile, processesFile } = this.#current;
    const { buffer, bytesRead } = await cgroupsFile.read(Buffer.alloc(OWN_CGROUPS_BYTES_MAX), {
      position: 0,
    });
    // Do not undo a migration that another program made.
    if (cgroupOf(buffer.toString('utf8', 0, bytesRead), CONTROLLER) !== cgroup) {
      return false;
    }
    await processesFile.write(String(process.pid), 0);
    return true;
  }
}

async function openCurrentCgroup(host: CgroupHost): Promise<CurrentCgroup | undefined> {
  const cgroup = cgroupOf(await readFile(OWN_CGROUPS, 'utf8'), CONTROLLER);
  const directory = cgroupDirectory(host, CONTROLLER, cgroup ?? '/');
  if (cgroup === undefined || directory === undefined) {
    return undefined;
  }
  const processes = join(directory, 'cgroup.procs');
  // In a cgroup namespace, the same path may name another cgroup.
  if (!(await readFile(processes, 'utf8')).split('\n').includes(String(process.pid))) {
    return undefined;
  }
  return { cgroup, processesFile: await open(processes, 'w'), cgroupsFile: await open(OWN_CGROUPS) };
}
