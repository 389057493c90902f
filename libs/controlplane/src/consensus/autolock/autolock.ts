import type { Logger } from 'pino';

import { errorMessage, isDeepEqual } from '@skep/kernel';

import type { RaftHandle } from '../driver/raft-handle.ts';
import { catchUp } from '../state/catch-up.ts';
import type { Replica } from '../state/replica.ts';
import { parseUnlockKey } from './unlock-key.ts';

export interface AutolockPorts {
  readonly log: Logger;
  readonly raft: Pick<RaftHandle, 'status' | 'readIndex' | 'setKeyEncryptionKey'>;
  readonly replica: Pick<Replica, 'store' | 'waitApplied'>;
  /** Protects the other files that contain the state with the next key. */
  rekeyFiles(previous: Uint8Array | undefined, next: Uint8Array | undefined): Promise<void>;
}

/** Applies the cluster's autolock setting to the local data key: wraps, unwraps or rewraps it. */
export class Autolock {
  readonly #ports: AutolockPorts;
  #current: Uint8Array | undefined;
  #isBusy = false;

  /** @param current The key that this manager was unlocked with. */
  constructor(ports: AutolockPorts, current: Uint8Array | undefined) {
    this.#ports = ports;
    this.#current = current;
  }

  /** The current key encryption key. */
  get key(): Uint8Array | undefined {
    return this.#current;
  }

  /** Rewraps the data key if needed. Called after cluster changes, and periodically. */
  check(): void {
    const { raft, log } = this.#ports;
    if (
      this.#isBusy ||
      raft.status().leader === undefined ||
      isDeepEqual(this.#desiredKey(), this.#current)
    ) {
      return;
    }
    this.#isBusy = true;
    this.#apply()
      .catch((error: unknown) => {
        log.warn(
          { err: errorMessage(error) },
          'failed to apply the autolock setting to the data key; retrying',
        );
      })
      .finally(() => {
        this.#isBusy = false;
      });
  }

  async #apply(): Promise<void> {
    const { raft, replica, log } = this.#ports;
    // Catch up first: during log replay, the store passes through earlier autolock settings, which must not reach the
    // disk.
    await catchUp(raft, replica);
    const key = this.#desiredKey();
    if (isDeepEqual(key, this.#current)) {
      return;
    }
    await this.#ports.rekeyFiles(this.#current, key);
    await raft.setKeyEncryptionKey(key);
    this.#current = key;
    log.info(
      {},
      key === undefined
        ? 'data key is stored unencrypted (autolock is off)'
        : 'data key is encrypted with the unlock key',
    );
  }

  /** Returns the cluster's unlock key, or the current key if the cluster does not exist yet. */
  #desiredKey(): Uint8Array | undefined {
    const cluster = this.#ports.replica.store.view().cluster();
    if (cluster === undefined) {
      return this.#current;
    }
    return cluster.unlockKey === undefined ? undefined : parseUnlockKey(cluster.unlockKey);
  }
}
