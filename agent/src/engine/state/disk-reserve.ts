import { existsSync, rmSync, writeFileSync } from 'node:fs';

import { isErrno } from '@skep/io/fs';

const RESERVE_BYTES = 3 * 1024 * 1024;

/** A ballast file that reserves disk space, and is deleted when the disk is full. */
export class DiskReserve {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** Creates the file if there is enough space. */
  take(): void {
    if (existsSync(this.#path)) {
      return;
    }
    try {
      // Non-zero content, so that the file is not sparse.
      writeFileSync(this.#path, Buffer.alloc(RESERVE_BYTES, 'reserve'), { mode: 0o600, flush: true });
    } catch (error: unknown) {
      rmSync(this.#path, { force: true });
      if (!isErrno(error, 'ENOSPC') && !isErrno(error, 'EDQUOT')) {
        throw error;
      }
    }
  }

  release(): void {
    rmSync(this.#path, { force: true });
  }
}
