import { open, readFile, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';

import { cgroupDirectory, parseMemberships, type CgroupHost } from './cgroup-host.ts';

const OWN_CGROUPS = '/proc/self/cgroup';
const OWN_CGROUPS_BYTES_MAX = 16 * 1024;
/** The engine needs it anyway, and it limits nobody. */
const CONTROLLER = 'freezer';

/** Where this process was when it looked. */
interface OwnPlace {
  readonly cgroup: string;
  readonly cgroupsFile: FileHandle;
  readonly processesFile: FileHandle;
}

/** The cgroup of one controller of version 1 in the text of a `/proc/<pid>/cgroup`. */
export function cgroupOf(text: string, controller: string): string | undefined {
  return parseMemberships(text).find(({ controllers }) => controllers.includes(controller))?.path;
}

/**
 * The kernel's lock for moves between cgroups. The first who takes it after a quiet time waits for a grace period of RCU,
 * 10 ms and more; who follows at once does not. With version 1 the runtime moves each new container, so this process goes
 * first, while the container is still being made: by a move to where it is. With version 2 crun can do without a move.
 */
export class CgroupLock {
  #place: OwnPlace | undefined;
  #move: Promise<boolean> | undefined;

  private constructor(place: OwnPlace | undefined) {
    this.#place = place;
  }

  static async open(host: CgroupHost): Promise<CgroupLock> {
    // Where the files are closed to us, starts take longer and nothing else.
    return new CgroupLock(host.version === 1 ? await findPlace(host).catch(() => undefined) : undefined);
  }

  /** Begins the wait on another thread, unless it is under way. Never fails; false when this host has no use for it. */
  warmUp(): Promise<boolean> {
    this.#move ??= this.#stay()
      .catch(() => false)
      .finally(() => {
        this.#move = undefined;
      });
    return this.#move;
  }

  async close(): Promise<void> {
    const place = this.#place;
    this.#place = undefined;
    await this.#move;
    await Promise.all([place?.cgroupsFile.close(), place?.processesFile.close()]);
  }

  async #stay(): Promise<boolean> {
    if (this.#place === undefined) {
      return false;
    }
    const { cgroup, cgroupsFile, processesFile } = this.#place;
    const { buffer, bytesRead } = await cgroupsFile.read(Buffer.alloc(OWN_CGROUPS_BYTES_MAX), {
      position: 0,
    });
    // Whoever has put this process elsewhere wants it there.
    if (cgroupOf(buffer.toString('utf8', 0, bytesRead), CONTROLLER) !== cgroup) {
      return false;
    }
    await processesFile.write(String(process.pid), 0);
    return true;
  }
}

async function findPlace(host: CgroupHost): Promise<OwnPlace | undefined> {
  const cgroup = cgroupOf(await readFile(OWN_CGROUPS, 'utf8'), CONTROLLER);
  const directory = cgroupDirectory(host, CONTROLLER, cgroup ?? '/');
  if (cgroup === undefined || directory === undefined) {
    return undefined;
  }
  const processes = join(directory, 'cgroup.procs');
  // In a namespace of cgroups the same path may name another one.
  if (!(await readFile(processes, 'utf8')).split('\n').includes(String(process.pid))) {
    return undefined;
  }
  return { cgroup, processesFile: await open(processes, 'w'), cgroupsFile: await open(OWN_CGROUPS) };
}
