import type { Clock } from '@skep/kernel';

import type { RaftHandle } from '../../consensus/driver/raft-handle.ts';
import { catchUp } from '../../consensus/state/catch-up.ts';
import { encodeImage, type Replica } from '../../consensus/state/replica.ts';
import { encryptBackup } from './format/backup-file.ts';

/** An encrypted copy of the cluster state. */
export interface Backup {
  /** The log index of the state. */
  readonly rev: number;
  readonly file: Uint8Array;
}

/** Creates an encrypted backup of the state. With a quorum, it first waits for all acknowledged changes. */
export async function createBackup(
  parts: {
    readonly raft: Pick<RaftHandle, 'status' | 'readIndex'>;
    readonly replica: Replica;
    readonly clusterId: string;
    readonly clock: Clock;
  },
  passphrase: string,
  history?: Uint8Array,
): Promise<Backup> {
  const { raft, replica, clusterId, clock } = parts;
  if (raft.status().hasQuorum) {
    await catchUp(raft, replica);
  }
  const rev = replica.appliedRev;
  const metadata = {
    clusterId,
    logIndex: rev,
    createdAtMs: clock.nowMs(),
    ...(history === undefined ? {} : { history }),
  };
  const state = await encodeImage(replica.store.capture().parts());
  return { rev, file: await encryptBackup(state, metadata, passphrase) };
}
