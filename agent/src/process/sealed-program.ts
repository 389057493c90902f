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
/** Since Linux 6.3, which takes a file for one without programs where the host says so; earlier ones refuse it. */
const MFD_EXEC = 16;
const F_ADD_SEALS = 1033;
/** No further seals, no shrinking, no growing, no writing: exactly these are what the runtime looks for. */
const ALL_SEALS = 0x0f;

/**
 * A program that containers could reach by their `/proc/<pid>/exe`, in a copy that nobody can write to. `crun` makes such
 * a copy of itself at each start and begins anew out of it, unless it finds that it is one already: half of its time.
 */
export class SealedProgram {
  readonly #source: string;
  readonly #link: string;
  #sealed: { readonly version: string; readonly path: string } | undefined;

  /** `link` is where the copy is to be found, as long as this process lives. */
  constructor(source: string, link: string) {
    this.#source = source;
    this.#link = link;
  }

  /** What to start: the copy, or the program itself where there can be none. One that was replaced is copied anew. */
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

  /** The copy before stays open: what is just being started may be about to use it. */
  #seal(): string {
    const fd = sealedCopy(this.#source);
    if (fd === undefined) {
      return this.#source;
    }
    try {
      rmSync(this.#link, { force: true });
      symlinkSync(`/proc/${String(process.pid)}/fd/${String(fd)}`, this.#link);
      // Programs in memory may be forbidden, and /proc may be that of other processes than ours.
      accessSync(this.#link, constants.X_OK);
      if (statSync(this.#link).ino === fstatSync(fd).ino) {
        return this.#link;
      }
    } catch {
      // The program itself serves as well.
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
