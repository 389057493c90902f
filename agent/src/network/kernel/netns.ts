import {
  closeSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  statSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

import { isErrno, removeTreeSync } from '@skep/io/fs';
import { INVARIANT_EXIT_CODE, SwarmError, errorMessage } from '@skep/kernel';

import { readDirectoryOrEmpty } from '../../process/optional-files.ts';
import { bindMount, bringUp, detachMount, joinNetwork, unshareNetwork } from './libc.ts';

/**
 * Network namespaces as files under the run directory. Each is a bind mount that keeps its namespace alive without a
 * process. Entering one moves only the calling thread, and all methods are synchronous, so no other code runs in it.
 * Creation takes about half a millisecond, and the kernel does the slow part of removal (RCU grace periods) in the
 * background.
 */
export class NetnsDirectory {
  readonly #directory: string;
  readonly #hostFd: number;
  /** Open descriptors of the namespaces that were handed over to a process. */
  readonly #heldFds = new Map<string, number>();

  /** @param directory created if it is missing. */
  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory, { recursive: true, mode: 0o711 });
    this.#hostFd = openSync('/proc/thread-self/ns/net', 'r');
  }

  pathOf(name: string): string {
    return join(this.#directory, name);
  }

  /**
   * Creates a namespace with its loopback up, runs `inside` in it, and mounts it as `name`. `existingPath` adopts a
   * namespace instead, which is needed when another user namespace must own it. Cleans up on failure.
   */
  create<T>(name: string, inside: () => T, existingPath?: string): T {
    const path = this.pathOf(name);
    writeFileSync(path, '', { flag: 'a', mode: 0o444 });
    const existing = existingPath === undefined ? undefined : openSync(existingPath, 'r');
    try {
      return this.#thenReturnToHost(() => {
        if (existing === undefined) {
          unshareNetwork();
        } else {
          joinNetwork(existing);
        }
        bindMount('/proc/thread-self/ns/net', path);
        bringUp('lo');
        return inside();
      });
    } catch (error) {
      this.remove(name);
      throw error;
    } finally {
      if (existing !== undefined) {
        closeSync(existing);
      }
    }
  }

  /**
   * Replaces the bind mount with a symlink to the namespace of a process in it. The kernel copies all host mounts for
   * each new container, so fewer mounts are faster. The namespace is held open until {@link remove}.
   */
  handOver(name: string, pid: number): void {
    const processPath = `/proc/${String(pid)}/ns/net`;
    const fd = this.#heldFds.has(name) ? undefined : openNamespace(processPath);
    if (fd === undefined) {
      return;
    }
    const mounted = statSync(this.pathOf(name), { throwIfNoEntry: false });
    if (mounted !== undefined && mounted.ino !== fstatSync(fd).ino) {
      // The process has exited and its PID was reused.
      closeSync(fd);
      return;
    }
    this.#heldFds.set(name, fd);
    this.#removeFile(name);
    symlinkSync(processPath, this.pathOf(name));
  }

  /** Runs `inside` in the namespace `name`. @throws SwarmError `not_found` if it does not exist. */
  enter<T>(name: string, inside: () => T): T {
    const heldFd = this.#heldFds.get(name);
    if (heldFd !== undefined) {
      return this.#thenReturnToHost(() => {
        joinNetwork(heldFd);
        return inside();
      });
    }
    let fd: number;
    try {
      fd = openSync(this.pathOf(name), 'r');
    } catch (error) {
      throw new SwarmError('not_found', `network namespace ${name} not found`, { cause: error });
    }
    try {
      return this.#thenReturnToHost(() => {
        joinNetwork(fd);
        return inside();
      });
    } finally {
      closeSync(fd);
    }
  }

  /** Whether `name` is a live namespace, not a plain file that a reboot or a crash left. */
  isAlive(name: string): boolean {
    return this.#heldFds.has(name) || this.#isMounted(name);
  }

  #isMounted(name: string): boolean {
    try {
      return statSync(this.pathOf(name)).dev !== statSync(this.#directory).dev;
    } catch {
      return false;
    }
  }

  /** Releases a namespace. The kernel destroys it once no process uses it. Idempotent. */
  remove(name: string): void {
    const heldFd = this.#heldFds.get(name);
    this.#heldFds.delete(name);
    this.#removeFile(name);
    if (heldFd !== undefined) {
      closeSync(heldFd);
    }
  }

  #removeFile(name: string): void {
    const path = this.pathOf(name);
    const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
    // A crash between mounting and recording can leave several mounts stacked on one file.
    for (let depth = 0; depth < 4 && !isLink && this.#isMounted(name); depth += 1) {
      detachMount(path);
    }
    try {
      unlinkSync(path);
    } catch (error) {
      if (!isErrno(error, 'ENOENT')) {
        throw new SwarmError('unavailable', `failed to remove ${path} (${errorMessage(error)})`, {
          cause: error,
        });
      }
    }
  }

  /** Removes all namespaces and the directory. */
  removeAll(): void {
    for (const name of this.list()) {
      this.remove(name);
    }
    removeTreeSync(this.#directory);
  }

  list(): string[] {
    return readDirectoryOrEmpty(this.#directory).sort();
  }

  close(): void {
    closeSync(this.#hostFd);
  }

  #thenReturnToHost<T>(work: () => T): T {
    try {
      return work();
    } finally {
      returnToHost(this.#hostFd);
    }
  }
}

/** Returns undefined if the process has exited. */
function openNamespace(path: string): number | undefined {
  try {
    return openSync(path, 'r');
  } catch {
    return undefined;
  }
}

/** Runs `inside` in the network namespace of a descriptor. It must be synchronous. */
export function enterNamespace<T>(fd: number, inside: () => T): T {
  const hostFd = openSync('/proc/thread-self/ns/net', 'r');
  try {
    joinNetwork(fd);
    return inside();
  } finally {
    returnToHost(hostFd);
    closeSync(hostFd);
  }
}

/** Exits on failure, because the process would otherwise keep acting on a container's network. */
function returnToHost(hostFd: number): void {
  try {
    joinNetwork(hostFd);
  } catch (error) {
    process.stderr.write(`failed to return to the host network namespace: ${errorMessage(error)}\n`);
    process.exit(INVARIANT_EXIT_CODE);
  }
}
