import { z } from 'zod';

import { CopyMark, DataClock, Labels, ObservedVolume, VolumeSetId } from '@skep/model';

/** Maximum volumes in one report. A report of this length may be incomplete. */
export const VOLUME_REPORT_MAX = 10_000;

/** Starts the transfer ID of an import. A client drives it, so the leader neither tracks nor discards it. */
export const IMPORT_ID_PREFIX = 'import-';

const VolumeName = z.string().regex(/^[a-zA-Z0-9][a-zA-Z0-9_.-]{1,254}$/);
/** Absolute and normalized. */
const DirectoryPath = z
  .string()
  .max(4096)
  .regex(/^(?:\/(?!\.\.?(?:\/|$))[^/\0]+)+$/);
export const CopyName = z.union([VolumeName, DirectoryPath]);
export const TransferId = z.string().regex(/^[a-zA-Z0-9-]{1,64}$/);
const transferFields = { transferId: TransferId, volume: CopyName };

export const NodeVolume = ObservedVolume.extend({ name: CopyName });
export type NodeVolume = z.infer<typeof NodeVolume>;

/** The named volumes and data directories of a node. The agent sends it when a session opens and after each change. */
export const VolumeReport = z.strictObject({
  t: z.literal('volumes'),
  volumes: z.array(NodeVolume).max(VOLUME_REPORT_MAX),
  /** The transfers for which the node holds temporary files. */
  transferIds: z.array(TransferId).max(1_000),
  /** The volume sets of which the node is the primary or a standby. Absent if there are none. */
  setIds: z.array(VolumeSetId).max(VOLUME_REPORT_MAX).optional(),
});
export type VolumeReport = z.infer<typeof VolumeReport>;

/** Requests the names of the volumes that a prune on the calling node must keep. */
export const BoundVolumesRequest = z.object({ t: z.literal('boundVolumes') });
export const BoundVolumesResponse = z.object({
  t: z.literal('volumeNames'),
  names: z.array(z.string()),
  /** The volumes that only a forced removal may delete. One without services is the only copy of a removed service's data. */
  bound: z.array(z.object({ name: z.string(), services: z.array(z.string()) })).optional(),
});
export type BoundVolumesResponse = z.infer<typeof BoundVolumesResponse>;

/** Requests of the leader, as members of `HostRequest`. All are idempotent. */
export const VOLUME_REQUESTS = [
  /** Looks for a data directory. */
  z.strictObject({ ask: z.literal('findDirectory'), path: z.string().startsWith('/').max(4096) }),
  /** Records a decision on the copy. The node starts to track a data directory that it does not know. */
  z.strictObject({ ask: z.literal('markVolume'), volume: CopyName, mark: CopyMark }),
  /** Stops tracking a data directory. Its files stay. */
  z.strictObject({ ask: z.literal('forgetDirectory'), path: DirectoryPath }),
  /** To the source: let one node read the volume. With `isFinal`, only while no container runs on it. */
  z.strictObject({
    ask: z.literal('offerVolume'),
    ...transferFields,
    toNodeId: z.string(),
    isFinal: z.boolean(),
  }),
  /** To the target: bring the staged copy up to date. Responds within a second; the same `passId` follows that pass. */
  z.strictObject({
    ask: z.literal('pullVolume'),
    ...transferFields,
    /** The name on the source, if it differs. */
    sourceVolume: VolumeName.optional(),
    /** A conversion: the node is its own source, and stages the copy in this volume set, which it creates if needed. */
    setId: VolumeSetId.optional(),
    passId: TransferId,
    from: z.strictObject({ nodeId: z.string(), addr: z.string() }),
  }),
  /** To the target: turn the staged copy into the volume. */
  z.strictObject({
    ask: z.literal('commitVolume'),
    ...transferFields,
    replace: z.boolean(),
    labels: Labels,
    /** Absent: the files start a new history. */
    dataId: z.string().max(128).optional(),
    clock: DataClock.optional(),
    mark: CopyMark.optional(),
    /** Both nodes see the same data directory. Nothing was staged, and only the lineage changes. */
    isInPlace: z.boolean().optional(),
    /** A conversion: the files move into this volume set. Their lineage does not change. */
    setId: VolumeSetId.optional(),
  }),
  /** To either node: stop work on a transfer and delete its temporary files. */
  z.strictObject({ ask: z.literal('discardTransfer'), transferId: TransferId }),
] as const;
export type VolumeRequest = z.infer<(typeof VOLUME_REQUESTS)[number]>;

export const VOLUME_RESPONSES = {
  findDirectory: ObservedVolume.nullable(),
  markVolume: z.null(),
  forgetDirectory: z.null(),
  offerVolume: z.object({ port: z.int(), labels: Labels, dataId: z.string(), clock: DataClock.optional() }),
  pullVolume: z.object({
    isDone: z.boolean(),
    /** Received in this pass. */
    bytes: z.number(),
    /** The disk usage of the source, once it is known. */
    totalBytes: z.number().optional(),
  }),
  commitVolume: z.null(),
  discardTransfer: z.null(),
} as const;

const Command = z.array(z.string()).min(1).max(1024);

/** Commands that run in one container before and after the snapshot of its volumes. */
export const BackupHooks = z.strictObject({
  container: z.string(),
  before: Command.optional(),
  after: Command.optional(),
  timeoutMs: z.int().positive(),
});
export type BackupHooks = z.infer<typeof BackupHooks>;

/** Streams for backups, restores and imports, as members of `HostStreamOpen`. */
export const VOLUME_STREAMS = [
  /** Input: the SHA-256 of each chunk that the manager has. Output: tree records of the volumes at one instant. */
  z.strictObject({
    kind: z.literal('snapshotVolumes'),
    volumes: z.array(CopyName).min(1).max(1_000),
    hooks: z.array(BackupHooks).max(1_000),
    freezeTimeoutMs: z.int().positive(),
  }),
  /** Input: tree records, or the tar archive of a copy in that format. `commitVolume` follows. */
  z.strictObject({ kind: z.literal('stageVolume'), ...transferFields, format: z.enum(['tree', 'tar']) }),
  /** Output: an `entry` record for each path of an import's staged copy. It starts each pass. */
  z.strictObject({ kind: z.literal('listImport'), transferId: TransferId, volume: VolumeName }),
  /** Input: tree records that change that copy. `commitVolume` follows the last pass. */
  z.strictObject({ kind: z.literal('writeImport'), transferId: TransferId, volume: VolumeName }),
  /** The archive of `docker save`, as output and as input. */
  z.strictObject({ kind: z.literal('saveImage'), image: z.string().min(1).max(1024) }),
  z.strictObject({ kind: z.literal('loadImage') }),
] as const;
export type VolumeStreamOpen = z.infer<(typeof VOLUME_STREAMS)[number]>;
