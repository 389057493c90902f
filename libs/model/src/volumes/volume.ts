import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { SetTransfer, VolumeSetId } from './volume-set.ts';

/**
 * Where the files of a volume are stored. `local`: in the node's data directory. `device`: on a disk or host path of
 * the node. `network`: on a server that every node can mount. `disposable`: the data may be lost.
 */
export const VolumeStorage = z.enum(['local', 'device', 'network', 'disposable']);
export type VolumeStorage = z.infer<typeof VolumeStorage>;

/** The maximum number of writers in a clock. Dropping one can only make a newer version look diverged. */
export const CLOCK_WRITERS_MAX = 64;

/** A version vector: for each copy that has written to the data, the number of generations that it started. */
export const DataClock = z
  .record(z.string().regex(/^[a-z][a-z0-9-]{0,31}$/), z.int().positive())
  .refine((clock) => Object.keys(clock).length <= CLOCK_WRITERS_MAX, 'has too many writers');
export type DataClock = z.infer<typeof DataClock>;

/** One state of some data. The ID stays the same through moves and restores. */
export const DataVersion = z.strictObject({ dataId: z.string().max(128), clock: DataClock });
export type DataVersion = z.infer<typeof DataVersion>;

/** The stack that a data directory belongs to, and its path relative to the Compose file, such as `./data`. */
export const DirectoryOwner = z.strictObject({ stack: z.string().max(255), path: z.string().max(4096) });
export type DirectoryOwner = z.infer<typeof DirectoryOwner>;

/** `moved` and `replaced`: another copy took over. `incomplete`: the target of a transfer that did not finish. */
const StaleReason = z.enum(['moved', 'replaced', 'incomplete']);

const decisionShape = {
  /** Orders the decisions about one copy. Of the node and the cluster state, the one with the higher epoch is right. */
  epoch: z.int().nonnegative(),
  stale: StaleReason.optional(),
  owner: DirectoryOwner.optional(),
};

/** What a copy records about itself on its node. It does not depend on the cluster state. */
export const CopyLineage = DataVersion.extend(decisionShape);
export type CopyLineage = z.infer<typeof CopyLineage>;

/** A decision of the leader that a copy is current or stale. */
export const CopyMark = z.strictObject({
  ...decisionShape,
  /** The copy becomes newer than this clock. */
  supersedes: DataClock.optional(),
  /** If the data of the copy is missing, it starts again as new, empty data. */
  acceptsEmpty: z.boolean().optional(),
});
export type CopyMark = z.infer<typeof CopyMark>;

/** What a node reports about one of its volumes. */
export const ObservedVolume = z.strictObject({
  storage: VolumeStorage,
  /** Identifies the copy. Two nodes report the same value only when they see the same files. */
  copyId: z.string().max(128),
  hasData: z.boolean(),
  /** See `volumeOptionsDigest`; absent without driver options. The options themselves can hold a password. */
  optionsDigest: z.string().max(64).optional(),
  /** Absent for network storage, and from agents without the gate `copyLineage`. */
  lineage: CopyLineage.optional(),
  /** The copy had data. Now its directory is `empty`, or is `absent`, as when its disk is not mounted. */
  missing: z.enum(['empty', 'absent']).optional(),
  /** The volume set that stores its files. It requires the gate `volumeSets`, as does the next field. */
  setId: VolumeSetId.optional(),
  /** It holds the writes of a former primary that no standby received: the name of the volume that they went to. */
  divergedFrom: z.string().max(4096).optional(),
});
export type ObservedVolume = z.infer<typeof ObservedVolume>;

/** A slot that is bound to a copy. It names the service, so the binding outlives the service object. */
export const VolumeUser = z.strictObject({
  service: z.string(),
  /** 0 for a global service. */
  slot: z.int().nonnegative(),
});
export type VolumeUser = z.infer<typeof VolumeUser>;

/** Why no task may use a copy. */
export const StaleVolume = z.strictObject({
  reason: StaleReason,
  sinceMs: z.int(),
});
export type StaleVolume = z.infer<typeof StaleVolume>;

/**
 * One copy of a named volume or data directory, on one node. The record outlives its services and its node. It is removed
 * when the node reports that the volume is gone, or when a user removes it.
 */
export const Volume = z.strictObject({
  ...objectMetaShape,
  /** The name of a volume, or the absolute path of a data directory. */
  name: z.string(),
  /** Empty in the record that marks a data directory as not found on any node. */
  nodeId: z.string(),
  /** The last known name of the node. */
  nodeName: z.string(),
  /** Absent until the node has reported the copy. */
  observed: ObservedVolume.optional(),
  users: z.array(VolumeUser).optional(),
  stale: StaleVolume.optional(),
  /** The leader's last decision about the copy, until the node has recorded it. */
  pendingMark: CopyMark.optional(),
  /** A newer state that the data has had: the copy went back in time, or missed a recovery. No task may use it. */
  outdatedBy: DataClock.optional(),
  /** In a restored cluster state: the data that the slots had, until the node confirms it. Empty if its ID is unknown. */
  expectedDataId: z.string().optional(),
});
export type Volume = z.infer<typeof Volume>;

export const volumeIdOf = (nodeId: string, name: string): string => `${nodeId}/${name}`;

export const isDataDirectory = (name: string): boolean => name.startsWith('/');

/**
 * `copying`: services run while the data is copied. `stopping`: their tasks stop. `syncing`: the difference is copied and
 * verified. `switching`: the target node makes the copy visible.
 */
export const TransferPhase = z.enum([
  'copying',
  'stopping',
  'syncing',
  'switching',
  'completed',
  'failed',
  'cancelled',
]);
export type TransferPhase = z.infer<typeof TransferPhase>;

/** The backup that a restore reads. */
export const TransferBackup = z.strictObject({
  name: z.string(),
  /** The node name under which the backup holds the volumes. */
  node: z.string(),
  /** Absent: the passphrase of the schedule. Removed when the transfer ends. */
  passphrase: z.string().optional(),
});
export type TransferBackup = z.infer<typeof TransferBackup>;

/**
 * A move of volumes between two nodes, a restore from a backup, or a copy to other names on one node. Volumes that share
 * a task are transferred together.
 */
export const VolumeTransfer = z.strictObject({
  ...objectMetaShape,
  volumes: z.array(
    z.strictObject({
      name: z.string(),
      sourceName: z.string(),
      /** The data that a restore continues and supersedes. Absent: the restore creates separate data. */
      continues: DataVersion.optional(),
    }),
  ),
  /** The node whose bindings the target takes over. Absent for a restore that only makes a copy. */
  fromNodeId: z.string().optional(),
  toNodeId: z.string(),
  /** Absent for a move. */
  backup: TransferBackup.optional(),
  /** Overwrite a volume of the same name on the target. */
  replace: z.boolean().optional(),
  /** Drain the source node when all of its moves have completed. */
  drainSource: z.boolean().optional(),
  /** Transfers with the same ID stop their tasks when all are staged, hold them until all have ended, and fail together. */
  groupId: z.string().optional(),
  isStaged: z.boolean().optional(),
  set: SetTransfer.optional(),
  phase: TransferPhase,
  isCancelRequested: z.boolean().optional(),
  /** Why it failed, or why the last attempt is being retried. */
  error: z.string().optional(),
  /** The code of `error`, when a node or the backup destination reported it. */
  errorCode: z.string().optional(),
  /** When the tasks were requested to stop. */
  stoppedAtMs: z.int().optional(),
  endedAtMs: z.int().optional(),
});
export type VolumeTransfer = z.infer<typeof VolumeTransfer>;

export const isTransferActive = ({ phase }: Pick<VolumeTransfer, 'phase'>): boolean =>
  phase !== 'completed' && phase !== 'failed' && phase !== 'cancelled';

/** Whether a transfer copies volumes to other names on their node, for the move of a stack. It never changes the source. */
export const isRenaming = ({
  backup,
  fromNodeId,
  toNodeId,
  set,
}: Pick<VolumeTransfer, 'backup' | 'fromNodeId' | 'set'> & { readonly toNodeId?: string }): boolean =>
  backup === undefined && set === undefined && fromNodeId !== undefined && fromNodeId === toNodeId;
