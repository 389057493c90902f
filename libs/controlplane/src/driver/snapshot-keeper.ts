import type { Logger } from 'pino';

import type { RaftNode } from '@skep/raft';

import type { SnapshotFolder } from '../wal/snapshot-file.ts';
import type { Wal } from '../wal/wal.ts';
import { isNoSpace } from './disk-health.ts';
import type { SnapshotPolicy } from './raft-handle.ts';

export interface SnapshotKeeperOptions extends SnapshotPolicy {
  readonly node: Pick<RaftNode, 'compact' | 'releaseSnapshotData' | 'snapshotMetaAt'>;
  readonly wal: Pick<Wal, 'removeBefore'>;
  readonly snapshots: Pick<SnapshotFolder, 'save' | 'removeOld'>;
  readonly logger: Logger;
  /** Asks the application for a snapshot of what it has applied. */
  readonly ask: (logIndex: number) => void;
}

/**
 * The log is in memory. It may always take this much since the last snapshot, and as much again for followers that are a little
 * behind; more only where a snapshot is larger: to write it, or to send it, must not cost more than the log did.
 */
const LOG_BYTES = 64 * 1024 * 1024;

const EMPTY = new Uint8Array(0);

/** Decides when the log is long enough for a snapshot, stores it, and then forgets what it covers. */
export class SnapshotKeeper {
  #options: SnapshotKeeperOptions;
  #snapshotIndex: number;
  #isAsked = false;
  #isSaving = false;
  /** After a failed one the next is not made before this index. */
  #notBefore = 0;
  /** Size of the entries since a snapshot was asked for. */
  #sinceBytes = 0;
  #logBytesMax = LOG_BYTES;

  constructor(options: SnapshotKeeperOptions, snapshotIndex: number) {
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

  /** The application was given more of the log. */
  onDelivered(sizeBytes: number): void {
    this.#sinceBytes += sizeBytes;
  }

  /** The application has applied everything up to `logIndex`. */
  onApplied(logIndex: number): void {
    const count = logIndex - this.#snapshotIndex;
    const isLong =
      count >= this.#options.intervalEntries || (count > 0 && this.#sinceBytes >= this.#logBytesMax);
    if (!this.#isAsked && isLong && logIndex >= this.#notBefore) {
      this.#isAsked = true;
      this.#sinceBytes = 0;
      this.#options.ask(logIndex);
    }
  }

  /** A snapshot of the leader was installed and is durable. */
  onInstalled(logIndex: number): void {
    this.#snapshotIndex = Math.max(this.#snapshotIndex, logIndex);
    this.#options.node.releaseSnapshotData();
    this.#forget();
  }

  /** The application's answer; without data it could not make one, and is asked again later. */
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
          this.#forget();
        }
        const durMs = Math.round(performance.now() - startedMs);
        logger.info({ logIndex, sizeBytes: data.length, durMs }, 'saved a snapshot');
      } catch (error) {
        if (!isNoSpace(error)) {
          throw error;
        }
        // The log still holds everything; it only grows until a later snapshot finds room.
        this.#notBefore = logIndex + Math.ceil(this.#options.intervalEntries / 10);
        logger.error({ logIndex, err: error }, 'failed to save a snapshot: the disk is full');
      } finally {
        this.#isSaving = false;
      }
    }
    this.#isAsked = false;
  }

  /** Only what a durable snapshot covers. */
  #forget(): void {
    this.#options.wal.removeBefore(this.#snapshotIndex);
    this.#options.snapshots.removeOld(this.#options.keepOldSnapshots);
  }
}
