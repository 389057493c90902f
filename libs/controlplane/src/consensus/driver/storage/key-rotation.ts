import type { Logger } from 'pino';

import { Mutex } from '@skep/io/concurrency';
import { errorMessage } from '@skep/kernel';

import type { DataKeys } from '../../wal/data-key.ts';
import type { SnapshotStore } from '../../wal/snapshot-file.ts';
import type { Wal } from '../../wal/wal.ts';

export interface KeyRotationOptions {
  readonly dataDir: string;
  readonly keys: DataKeys;
  readonly wal: Wal;
  readonly snapshots: SnapshotStore;
  readonly logger: Logger;
}

/**
 * Rotates the data key and re-encrypts the WAL and snapshots in the background. The old key is deleted last, so
 * everything stays readable after a crash, and the next start resumes.
 */
export class KeyRotation {
  readonly #options: KeyRotationOptions;
  readonly #running = new Mutex();
  #isStopped = false;

  constructor(options: KeyRotationOptions) {
    this.#options = options;
  }

  /** Durably creates a new key and starts re-encryption. */
  start(): void {
    const { keys, dataDir } = this.#options;
    keys.rotate(dataDir);
    this.resume();
  }

  /** Resumes an unfinished re-encryption, if any. */
  resume(): void {
    if (this.#options.keys.hasOldKeys) {
      void this.#running.run(() => this.#reencryptAll());
    }
  }

  async #reencryptAll(): Promise<void> {
    const { keys, wal, snapshots, dataDir, logger } = this.#options;
    const keyId = keys.currentKeyId;
    try {
      await wal.reencrypt();
      await snapshots.reencrypt();
      // If a later rotation has started, that one deletes the old keys.
      if (keys.currentKeyId === keyId && keys.hasOldKeys && !this.#isStopped) {
        keys.forgetOldKeys(dataDir);
        logger.info(
          { keyId },
          're-encrypted the Raft log and snapshots with the new data key; deleted the old key',
        );
      }
    } catch (error) {
      logger.warn(
        { keyId, err: errorMessage(error) },
        'failed to re-encrypt with the new data key; keeping the old key and retrying at the next start',
      );
    }
  }

  /** Waits for the re-encryption in progress. */
  async settled(): Promise<void> {
    await this.#running.idle();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running.idle();
  }
}
