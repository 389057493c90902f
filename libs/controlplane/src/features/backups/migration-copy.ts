import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { readTextIfPresent } from '@skep/io/fs';
import { isSwarmError } from '@skep/kernel';

import { formatUnlockKey } from '../../consensus/autolock/unlock-key.ts';
import { syncDirectorySync, writeFileDurably } from '../../consensus/wal/durable-file.ts';
import { encryptBackup, openBackup } from './format/backup-file.ts';

/**
 * The backup that the leader keeps of the state before its migration, for a restore with the previous release. It is as
 * well protected as the Raft log: its passphrase is the unlock key if autolock is enabled, and is stored next to it otherwise.
 */
export class MigrationCopy {
  readonly path: string;
  readonly #directory: string;
  readonly #passphrasePath: string;

  constructor(raftDir: string) {
    this.#directory = raftDir;
    this.path = join(raftDir, 'before-migration.backup');
    this.#passphrasePath = join(raftDir, 'before-migration.passphrase');
  }

  async write(
    unlockKey: string | undefined,
    encrypt: (passphrase: string) => Promise<Uint8Array>,
  ): Promise<void> {
    const passphrase = unlockKey ?? randomBytes(24).toString('base64url');
    const file = await encrypt(passphrase);
    this.#storePassphrase(unlockKey === undefined ? passphrase : undefined);
    writeFileDurably(this.path, [file]);
  }

  /** Follows a change of the unlock key. It can be repeated after a crash. */
  async rekey(previous: Uint8Array | undefined, next: Uint8Array | undefined): Promise<void> {
    if (!existsSync(this.path)) {
      return;
    }
    const passphrase =
      readTextIfPresent(this.#passphrasePath) ?? (previous && formatUnlockKey(previous)) ?? '';
    if (next === undefined) {
      this.#storePassphrase(passphrase);
      return;
    }
    const [file, unlockKey] = [readFileSync(this.path), formatUnlockKey(next)];
    const opened = await openBackup(file, passphrase).catch((error: unknown) => {
      // The copy already has the next key, or is damaged.
      if (!isSwarmError(error)) {
        throw error;
      }
    });
    if (opened !== undefined) {
      const { clusterId, logIndex, createdAtMs } = opened.header;
      writeFileDurably(this.path, [
        await encryptBackup(opened.data, { clusterId, logIndex, createdAtMs }, unlockKey),
      ]);
    }
    this.#storePassphrase(undefined);
  }

  #storePassphrase(passphrase: string | undefined): void {
    if (passphrase === undefined) {
      rmSync(this.#passphrasePath, { force: true });
      syncDirectorySync(this.#directory);
    } else {
      writeFileDurably(this.#passphrasePath, [Buffer.from(passphrase)]);
    }
  }
}
