import {
  accessSync,
  closeSync,
  constants,
  fstatSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';

import { fcntl } from '@skep/io/libc/file';

import { createMemoryFile } from './memory-file.ts';

const MFD_ALLOW_SEALING = 2;
/**
 * Since Linux 6.3, where `vm.memfd_noexec` can make a memfd non-executable by default. Earlier kernels reject the flag.
 */
const MFD_EXEC = 16;
const F_ADD_SEALS = 1033;
/** F_SEAL_SEAL, SHRINK, GROW and WRITE: exactly the seals that the runtime checks for. */
const ALL_SEALS = 0x0f;

/**
 * A sealed memfd copy of a program that containers could otherwise overwrite through `/proc/<pid>/exe`. Unless it
 * already runs from one, `crun` creates such a copy and re-executes at each start, which takes half of its time.
 */
export class SealedProgram {
  readonly #source: string;
  readonly #link: string;
  #sealed: { readonly version: string; readonly path: string } | undefined;

  /** @param link a symlink to create for the copy, valid while this process lives. */
  constructor(source: string, link: string) {
    this.#source = source;
    this.#link = link;
  }

  /** The path to execute: the copy, or the original if it cannot be sealed. A replaced original is copied again. */
  get path(): string {
    const stats = statSync(this.#source, { throwIfNoEntry: false });
    if (stats === undefined) {
      return this.#source;
    }
    const version = [stats.dev, stats.ino, stats.size, stats.mtimeMs].join(':');
    if (this.#sealed?.version !== version) {
      this.#sealed = { version, path: this.#seal() };
    }
    return this.#sealed.path;
  }

  /** The previous copy stays open, because a starting process may be about to use it. */
  #seal(): string {
    const fd = sealedCopy(this.#source);
    if (fd === undefined) {
      return this.#source;
    }
    try {
      rmSync(this.#link, { force: true });
      symlinkSync(`/proc/${String(process.pid)}/fd/${String(fd)}`, this.#link);
      // Executing a memfd may be forbidden, and /proc may belong to another PID namespace.
      accessSync(this.#link, constants.X_OK);
      if (statSync(this.#link).ino === fstatSync(fd).ino) {
        return this.#link;
      }
    } catch {
      // Fall back to the original.
    }
    closeSync(fd);
    return this.#source;
  }
}

function sealedCopy(source: string): number | undefined {
  const content = readFileSync(source);
  const fd =
    createMemoryFile(content, MFD_ALLOW_SEALING | MFD_EXEC) ?? createMemoryFile(content, MFD_ALLOW_SEALING);
  if (fd === undefined) {
    return undefined;
  }
  if (fcntl(fd, F_ADD_SEALS, ALL_SEALS) !== 0) {
    closeSync(fd);
    return undefined;
  }
  return fd;
}
