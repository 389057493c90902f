import { join } from 'node:path';

import type { Logger } from 'pino';

import type { Snapshot, StoredState } from '@skep/raft';

import { DataKeys } from '../../wal/data-key.ts';
import { ensureDirectory } from '../../wal/durable-file.ts';
import { SnapshotStore } from '../../wal/snapshot-file.ts';
import { Wal } from '../../wal/wal.ts';
import type { RaftStartOptions } from '../raft-handle.ts';

/** The opened on-disk state of a member. */
export interface RaftStorage {
  readonly keys: DataKeys;
  readonly wal: Wal;
  readonly snapshots: SnapshotStore;
  readonly newest: Snapshot | undefined;
  readonly stored: StoredState;
}

/**
 * Opens the WAL, snapshots and keys of a member.
 * @throws SwarmError `data_loss` if a file is corrupt, `failed_precondition` if the manager is locked.
 */
export async function openStorage(
  options: Pick<RaftStartOptions, 'dataDir' | 'keyEncryptionKey'>,
  logger: Logger,
): Promise<RaftStorage> {
  ensureDirectory(options.dataDir);
  const keys = DataKeys.openOrCreate(options.dataDir, options.keyEncryptionKey);
  const snapshots = new SnapshotStore(join(options.dataDir, 'snapshots'), keys);
  const newest = snapshots.loadNewest();
  const { wal, image } = await Wal.open({ folder: join(options.dataDir, 'wal'), keys });
  if (wal.repairedBytes > 0) {
    logger.warn(
      { bytes: wal.repairedBytes },
      'truncated an incomplete record that a crash left at the end of the Raft log',
    );
  }
  const entries = image.entriesAfter(newest?.meta);
  const reset = image.resetTo(newest?.meta);
  if (reset !== undefined) {
    await wal.write([reset]);
  }
  const stored: StoredState = { hardState: image.hardState, snapshot: newest?.meta, entries };
  return { keys, wal, snapshots, newest, stored };
}
