import { isDiskFull } from '@skep/io/fs';
import type { Logger } from 'pino';

import type { RaftNode } from '@skep/raft';

import type { SnapshotStore } from '../../wal/snapshot-file.ts';
import type { Wal } from '../../wal/wal.ts';
import type { SnapshotPolicy } from '../raft-handle.ts';

export interface SnapshotterOptions extends SnapshotPolicy {
  readonly node: Pick<RaftNode, 'compact' | 'releaseSnapshotData' | 'snapshotMetaAt'>;
  readonly wal: Pick<Wal, 'removeBefore'>;
  readonly snapshots: Pick<SnapshotStore, 'save' | 'removeOld'>;
  readonly logger: Logger;
  /** Requests a snapshot of the applied state from the application. */
  readonly requestSnapshot: (logIndex: number) => void;
}

/**
 * The memory limit of the log since the last snapshot. The same amount is retained for slow followers. If a snapshot is
 * larger, its size is the limit, so that writing or sending it never costs more than the log did.
 */
const LOG_BYTES = 64 * 1024 * 1024;

const EMPTY = new Uint8Array(0);

/** Triggers snapshots, stores them, and compacts the log. */
export class Snapshotter {
  #options: SnapshotterOptions;
  #snapshotIndex: number;
  #isRequested = false;
  #isSaving = false;
  /** After a failed snapshot, the next one waits for this index. */
  #notBefore = 0;
  /** The size of the entries since the last snapshot request. */
  #sinceBytes = 0;
  #logBytesMax = LOG_BYTES;

  constructor(options: SnapshotterOptions, snapshotIndex: number) {
    this.#options = options;
    this.#snapshotIndex = snapshotIndex;
  }

  /** Index of the newest durable snapshot. */
  get snapshotIndex(): number {
    return this.#snapshotIndex;
  }

  setPolicy(policy: SnapshotPolicy): void {
    this.#options = { ...this.#options, ...policy };
  }

  /** Called when entries are delivered to the application. */
  onDelivered(sizeBytes: number): void {
    this.#sinceBytes += sizeBytes;
  }

  /** Called when the application has applied all entries up to `logIndex`. */
  onApplied(logIndex: number): void {
    const count = logIndex - this.#snapshotIndex;
    const isLong =
      count >= this.#options.intervalEntries || (count > 0 && this.#sinceBytes >= this.#logBytesMax);
    const { dueIndex = 0 } = this.#options;
    const isDue = isLong || (this.#snapshotIndex < dueIndex && dueIndex <= logIndex);
    if (!this.#isRequested && isDue && logIndex >= this.#notBefore) {
      this.#isRequested = true;
      this.#sinceBytes = 0;
      this.#options.requestSnapshot(logIndex);
    }
  }

  /** Called when a snapshot from the leader is installed and durable. */
  async onInstalled(logIndex: number): Promise<void> {
    this.#snapshotIndex = Math.max(this.#snapshotIndex, logIndex);
    this.#options.node.releaseSnapshotData();
    await this.#purge();
  }

  /** Handles the application's response. Without data the snapshot failed, and it is requested again later. */
  async onData(logIndex: number, data: Uint8Array | undefined): Promise<void> {
    const { node, snapshots, logger, keepEntries } = this.#options;
    if (data !== undefined && logIndex > this.#snapshotIndex && !this.#isSaving) {
      this.#isSaving = true;
      try {
        const meta = node.snapshotMetaAt(logIndex);
        const startedMs = performance.now();
        await snapshots.save({ meta, data });
        if (logIndex > this.#snapshotIndex) {
          this.#snapshotIndex = logIndex;
          this.#logBytesMax = Math.max(LOG_BYTES, data.length);
          node.compact({ meta, data: EMPTY }, Math.max(0, logIndex - keepEntries), this.#logBytesMax);
          await this.#purge();
        }
        const durMs = Math.round(performance.now() - startedMs);
        logger.info({ logIndex, sizeBytes: data.length, durMs }, 'saved a snapshot');
      } catch (error) {
        if (!isDiskFull(error)) {
          throw error;
        }
        // No data is lost: the log grows until a later snapshot fits on the disk.
        this.#notBefore = logIndex + Math.ceil(this.#options.intervalEntries / 10);
        logger.error({ logIndex, err: error }, 'failed to save a snapshot: the disk is full');
      } finally {
        this.#isSaving = false;
      }
    }
    this.#isRequested = false;
  }

  /** Deletes the WAL segments and snapshots that the newest durable snapshot supersedes. */
  async #purge(): Promise<void> {
    await this.#options.wal.removeBefore(this.#snapshotIndex);
    await this.#options.snapshots.removeOld(this.#options.keepOldSnapshots);
  }
}
