import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { RAFT_FILE, type RemovalMark as Mark } from '@skep/wire';

import { syncDirectorySync, writeFileDurably } from '../../wal/durable-file.ts';

const FILE = RAFT_FILE.removed;

/**
 * A marker file that records this member's removal from the cluster. Without it, removed members could form a quorum
 * after a restart and cause a split brain.
 */
export class RemovalMark {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  get isSet(): boolean {
    return existsSync(join(this.#folder, FILE));
  }

  set({ isLastLeader }: Pick<Mark, 'isLastLeader'>): void {
    const mark: Mark = { version: 1, isLastLeader };
    writeFileDurably(join(this.#folder, FILE), [Buffer.from(`${JSON.stringify(mark)}\n`)]);
  }

  /** Removes the marker, when this member deliberately starts a new cluster. */
  clear(): void {
    rmSync(join(this.#folder, FILE), { force: true });
    syncDirectorySync(this.#folder);
  }
}
