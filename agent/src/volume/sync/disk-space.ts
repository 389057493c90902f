import { statfsSync } from 'node:fs';

import { SwarmError } from '@skep/kernel/errors';
import { formatBytes } from '@skep/kernel/units';

const RESERVE_BYTES_MAX = 256 * 1024 * 1024;
const RESERVE_SHARE = 0.05;
const CHECK_INTERVAL_BYTES = 32 * 1024 * 1024;

export function noSpace(what: string, detail: string): SwarmError {
  return new SwarmError('resource_exhausted', `not enough disk space for ${what}: ${detail}`, {
    temporary: false,
  });
}

/** Stops a writer before it fills a disk that running containers and the agent also use. */
export class DiskSpaceGuard {
  readonly #path: string;
  readonly #what: string;
  /** What may be written before the next check. */
  #allowance = 0;

  constructor(path: string, what: string) {
    this.#path = path;
    this.#what = what;
  }

  /** Returns the free space without the reserve. */
  available(): number {
    const { blocks, bavail, bsize } = statfsSync(this.#path);
    const reserve = Math.min(RESERVE_BYTES_MAX, blocks * bsize * RESERVE_SHARE);
    // Some file systems, such as ramfs, report no size.
    return blocks === 0 ? Infinity : Math.max(0, Math.floor(bavail * bsize - reserve));
  }

  /** Throws `resource_exhausted` unless `bytes` fit. Returns what would remain. */
  require(bytes: number): number {
    const available = this.available();
    if (bytes > available) {
      throw noSpace(
        this.#what,
        `at least ${formatBytes(bytes)} more is needed, and ${formatBytes(available)} is available`,
      );
    }
    return available - bytes;
  }

  /** Accounts for bytes that are about to be written, and checks the disk at intervals. */
  consume(bytes: number): void {
    this.#allowance -= bytes;
    if (this.#allowance < 0) {
      this.#allowance = Math.min(this.require(bytes) / 2, CHECK_INTERVAL_BYTES);
    }
  }
}
