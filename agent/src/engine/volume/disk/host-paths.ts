import { lstat, readFile, readlink } from 'node:fs/promises';
import { join } from 'node:path';

import { KeyedMutex, limitConcurrency } from '@skep/io/concurrency';
import { resolvesWithin } from '@skep/io/timers';
import { SwarmError, errorMessage, formatDurationMs } from '@skep/kernel';
import { isNetworkFileSystem } from '@skep/model';

import { mountContaining, parseMountTable, type MountEntry } from '../plugin/mount-table.ts';
import { nullIfAbsent, readFacts, type PathFacts } from './path-facts.ts';
import { readRemoteFacts } from './remote-probe.ts';

const TIMEOUT_MS = 5_000;
/** Half of the thread pool. */
const THREADS_MAX = 2;
const PROCESSES_MAX = 4;
const LINKS_MAX = 40;

export interface LocalPath {
  /** Without symbolic links. */
  readonly real: string;
  /** `real`, or its nearest ancestor that exists. */
  readonly existing: string;
  readonly mounts: MountEntry[];
}

/** FUSE file systems that pool, encrypt or provide local disks, and need not report a path as their source. */
const LOCAL_FUSE_TYPES =
  /^fuse\.(?:mergerfs|mhddfs|shfs|unionfs(?:-fuse)?|fuse-overlayfs|bindfs|encfs|gocryptfs|cryfs|securefs|zfs)$/;
const LOCAL_SOURCE = /^\/(?!\/|dev\/fuse$)/;

/** Whether the files of a mount may be on another host. Most FUSE file systems are clients of a server. */
export function isRemote({ type, source }: MountEntry): boolean {
  return /^fuse(?:\.|$)/.test(type)
    ? !LOCAL_FUSE_TYPES.test(type) && !LOCAL_SOURCE.test(source)
    : type === 'autofs' || isNetworkFileSystem(type);
}

/**
 * Accesses host paths whose file system may hang. This process never touches a network mount, and a local disk occupies
 * at most one thread. All methods throw SwarmError `unavailable` after an I/O error or a timeout.
 */
export class HostPaths {
  readonly #threads = limitConcurrency(THREADS_MAX);
  readonly #processes = limitConcurrency(PROCESSES_MAX);
  readonly #devices = new KeyedMutex();
  /** Paths with a call that has timed out and not returned. They get no second one. */
  readonly #stuck = new Set<string>();
  #mounts: Promise<MountEntry[]> | undefined;

  /** Returns null if the path does not exist. */
  async inspect(path: string): Promise<PathFacts | null> {
    const facts = await this.inspectLocal(path);
    return facts === undefined
      ? this.#processes(() => this.#withTimeout(path, () => readRemoteFacts(path, 2 * TIMEOUT_MS)))
      : facts;
  }

  /** Like {@link inspect}, but starts no process: returns undefined for a path on a network mount. */
  inspectLocal(path: string): Promise<PathFacts | null | undefined> {
    return this.access(path, ({ real }) => readFacts(real).catch(nullIfAbsent));
  }

  /** Runs short `work` on a local path. Returns undefined for a path on a network mount. */
  access<T>(path: string, work: (found: LocalPath) => Promise<T>): Promise<T | undefined> {
    return this.#withTimeout(path, async () => {
      const found = await this.#resolve(path);
      return found && this.#onDevice(mountContaining(found.real, found.mounts), () => work(found));
    });
  }

  /** Follows the path one name at a time, because a symbolic link can lead to a network mount. */
  async #resolve(path: string): Promise<LocalPath | undefined> {
    const mounts = await (this.#mounts ??= readFile('/proc/self/mountinfo', 'utf8')
      .then(parseMountTable)
      .finally(() => (this.#mounts = undefined)));
    const names = path.split('/').slice(1);
    let existing = '/';
    let links = 0;
    for (let name = names.shift(); name !== undefined; name = names.shift()) {
      const next = join(existing, name);
      const mount = mountContaining(next, mounts);
      if (mount !== undefined && isRemote(mount)) {
        return undefined;
      }
      const stats = await this.#onDevice(mount, () => lstat(next).catch(nullIfAbsent));
      if (stats === null) {
        return { real: join(next, ...names), existing, mounts };
      }
      if (!stats.isSymbolicLink()) {
        existing = next;
        continue;
      }
      links += 1;
      if (links > LINKS_MAX) {
        throw new Error('too many levels of symbolic links');
      }
      const target = await this.#onDevice(mount, () => readlink(next));
      names.unshift(...target.split('/'));
      existing = target.startsWith('/') ? '/' : existing;
    }
    return { real: existing, existing, mounts };
  }

  #onDevice<T>(mount: MountEntry | undefined, work: () => Promise<T>): Promise<T> {
    return this.#devices.run(mount?.device ?? '', () => this.#threads(work));
  }

  async #withTimeout<T>(path: string, work: () => Promise<T>): Promise<T> {
    let problem = `the file system did not respond within ${formatDurationMs(TIMEOUT_MS)}`;
    if (!this.#stuck.has(path)) {
      const working = work();
      try {
        if (await resolvesWithin(working, TIMEOUT_MS)) {
          return await working;
        }
        this.#stuck.add(path);
        void Promise.allSettled([working]).then(() => this.#stuck.delete(path));
      } catch (error) {
        problem = errorMessage(error);
      }
    }
    throw new SwarmError('unavailable', `cannot inspect ${path}: ${problem}`);
  }
}
