import { z } from 'zod';

import { objectMetaShape } from '../base/meta.ts';
import { isTimeZone } from '../settings/value-types.ts';
import { DataClock } from '../volumes/volume.ts';

/** A directory on the current leader's host: either a network mount, or a separate directory on each manager. */
export const BackupFolder = z.strictObject({
  type: z.literal('folder'),
  path: z
    .string()
    .max(4096)
    .regex(/^\/[^\0]*$/, 'must be an absolute path'),
  /** Accepts a directory that is on a manager's own disk. */
  allowLocal: z.boolean().optional(),
});
export type BackupFolder = z.infer<typeof BackupFolder>;

/** S3-compatible storage. The secret key signs requests and is never sent. */
export const BackupBucket = z.strictObject({
  type: z.literal('s3'),
  /** `https://s3.eu-west-1.amazonaws.com`: scheme, host and port, no path. */
  endpoint: z
    .string()
    .max(1024)
    .regex(/^https?:\/\/[^/?#@\s]+$/, 'must be https://host or https://host:port, without a path'),
  region: z
    .string()
    .max(64)
    .regex(/^[A-Za-z0-9-]+$/, 'must be a region such as eu-west-1'),
  bucket: z
    .string()
    .regex(
      /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/,
      'must be 3 to 63 lowercase letters, digits, dots and dashes',
    ),
  /** The object key prefix, such as `skep/production/`. */
  prefix: z
    .string()
    .max(512)
    .regex(/^[A-Za-z0-9._/-]*$/, 'may contain only letters, digits, dots, dashes, underscores and slashes')
    .optional(),
  accessKeyId: z.string().min(1).max(256),
  secretAccessKey: z.string().min(1).max(1024),
  /** Uses path-style instead of virtual-hosted URLs. Most self-hosted servers require it. */
  isPathStyle: z.boolean().optional(),
  /** CA certificates that replace the system's. */
  caPem: z.string().max(65_536).optional(),
});
export type BackupBucket = z.infer<typeof BackupBucket>;

export const BackupDestinationSpec = z.discriminatedUnion('type', [BackupFolder, BackupBucket]);
export type BackupDestinationSpec = z.infer<typeof BackupDestinationSpec>;

const TimeZone = z.string().max(64).refine(isTimeZone, 'must be a time zone such as Europe/Paris, or UTC');

export const BackupTiming = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('interval'), everyMs: z.int().min(300_000).max(31_536_000_000) }),
  z.strictObject({
    type: z.literal('daily'),
    at: z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'must be a time of day such as 03:30'),
    timeZone: TimeZone,
  }),
]);
export type BackupTiming = z.infer<typeof BackupTiming>;

const Count = z.int().min(1).max(1000).optional();

/**
 * The retention policy. A backup is kept while any rule selects it: the newest ones, and the newest of each day, week
 * and month.
 */
export const BackupRetention = z
  .strictObject({ last: Count, daily: Count, weekly: Count, monthly: Count })
  .refine((keep) => Object.values(keep).some((count) => count !== undefined), 'must have at least one rule');
export type BackupRetention = z.infer<typeof BackupRetention>;

export const BackupPassphrase = z.string().min(12).max(1024);

/** The name of a data directory is its absolute path. */
export const BackupVolumeNames = z.array(z.string().min(1).max(4096)).min(1).max(1000);

/**
 * The volumes and data directories to include, on all nodes: all of them, or those with the given names. Released clients
 * reject longer names in a schedule.
 */
export const BackupVolumes = z.union([
  z.literal('all'),
  z.array(z.string().min(1).max(255)).min(1).max(1000),
]);
export type BackupVolumes = z.infer<typeof BackupVolumes>;

/** The volumes of a schedule. */
export const ScheduledVolumes = z.union([BackupVolumes, z.literal('none')]);

/** `hook_failed`: a backup hook failed. `damaged`: a check found damage, and a later check may clear it. */
const BackupErrorCode = z.enum(['hook_failed', 'damaged']);

export const SavedVolume = z.strictObject({
  /** The host name. An empty `name` means that the node's volumes could not be listed. */
  node: z.string(),
  name: z.string(),
  /** Identifies the data across moves and restores. Absent if the backup does not record it. */
  dataId: z.string().optional(),
  /** Absent if the backup does not record it. */
  clock: DataClock.optional(),
  /** The stack that it belongs to. */
  stack: z.string().optional(),
  /** The revision of that stack whose tasks wrote it. Absent if that is unknown. */
  revision: z.int().optional(),
  /** When a later backup found the volume empty, or less than half as large. */
  shrankAtMs: z.int().optional(),
  /** The size of its files. */
  sizeBytes: z.int().optional(),
  /** What this backup added to the destination. */
  uploadedBytes: z.int().optional(),
  /** How long its containers were frozen. Absent if they were not, so that the copy is not the state of one instant. */
  frozenMs: z.int().optional(),
  /** Set if the volume could not be backed up. */
  error: z.string().optional(),
  errorCode: BackupErrorCode.optional(),
});
export type SavedVolume = z.infer<typeof SavedVolume>;

export const SkippedVolume = z.strictObject({
  name: z.string(),
  /** Such as `nfs :/share` or `plugin rclone`. */
  mountedFrom: z.string(),
});
export type SkippedVolume = z.infer<typeof SkippedVolume>;

export const SavedImage = z.strictObject({
  /** The reference that a service uses. */
  name: z.string(),
  sizeBytes: z.int().optional(),
  uploadedBytes: z.int().optional(),
  /** Set if the image could not be backed up. */
  error: z.string().optional(),
  errorCode: BackupErrorCode.optional(),
});
export type SavedImage = z.infer<typeof SavedImage>;

/** The history in a backup: audit log, events, and revisions of services and stacks. */
export const SavedHistory = z.strictObject({
  records: z.int(),
  /** The time of the oldest record. */
  sinceMs: z.int().optional(),
  /** Older records were truncated. */
  isCut: z.boolean().optional(),
  /** Set if the history could not be backed up. */
  error: z.string().optional(),
});
export type SavedHistory = z.infer<typeof SavedHistory>;

/** `failed`: the copy is damaged, or the check command failed. `inconclusive`: the drill could not run. */
const DrillOutcome = z.enum(['passed', 'failed', 'inconclusive']);

export const DrilledVolume = z.strictObject({
  node: z.string(),
  name: z.string(),
  outcome: DrillOutcome,
  /** A `skep.backup.check` command ran on the restored files. */
  isChecked: z.boolean().optional(),
  error: z.string().optional(),
});
export type DrilledVolume = z.infer<typeof DrilledVolume>;

/** A test restore of a backup. `outcome` is the worst one of its volumes. */
export const BackupDrill = z.strictObject({
  atMs: z.int(),
  outcome: DrillOutcome,
  volumes: z.array(DrilledVolume),
});
export type BackupDrill = z.infer<typeof BackupDrill>;

/** The last drill of a schedule. It outlives the record of its backup. */
const LastDrill = BackupDrill.omit({ volumes: true }).extend({
  backup: z.string(),
  error: z.string().optional(),
});

/** While the stack exists, this schedule saves its volumes instead of the cluster's schedule. */
const StackBackupPlan = z.strictObject({
  stack: z.string(),
  timing: BackupTiming,
  keep: BackupRetention,
  createdAtMs: z.int(),
  lastDrill: LastDrill.optional(),
});

/**
 * The backup schedule, with destination (`place`) and retention (`keep`). There is at most one. It is updated in place
 * only if all managers have the gate `backupScopes`.
 */
export const BackupPlan = z.strictObject({
  ...objectMetaShape,
  place: BackupDestinationSpec,
  timing: BackupTiming,
  keep: BackupRetention,
  passphrase: BackupPassphrase,
  /** Defaults to `all`. */
  volumes: ScheduledVolumes.optional(),
  /** Include the images that services need and no registry holds. Defaults to true. */
  images: z.boolean().optional(),
  /** A random ID that changes with the passphrase. */
  passphraseId: z.string().optional(),
  /** Receives a copy of each backup. */
  secondary: BackupDestinationSpec.optional(),
  stacks: z.array(StackBackupPlan).optional(),
  /** How often the newest backup of each schedule is drilled. */
  drillIntervalMs: z.int().min(300_000).max(31_536_000_000).optional(),
  lastDrill: LastDrill.optional(),
});
export type BackupPlan = z.infer<typeof BackupPlan>;

/** One backup in one destination, or a failed attempt. */
export const BackupRecord = z.strictObject({
  ...objectMetaShape,
  name: z.string(),
  /** The destination, for display: `/mnt/backups`, `s3://bucket/prefix`. */
  place: z.string(),
  /** The manager that created it. A directory destination may exist only on that host. */
  nodeId: z.string(),
  /** It is in a directory that other managers do not see, or on the only manager's own disk. */
  isLocal: z.boolean().optional(),
  /** The scheduled time. Absent for a manual backup. */
  dueAtMs: z.int().optional(),
  /** A user requested it. It counts for no retention rule, and is kept for 30 days. */
  isManual: z.boolean().optional(),
  /** It has the cluster state, but only the volumes of this stack. */
  stack: z.string().optional(),
  /** It has the cluster state, but only these volumes and the others of their tasks. */
  onlyVolumes: z.array(z.string()).optional(),
  /** It was interrupted, so it can lack volumes that `volumes` does not list. */
  isUnfinished: z.boolean().optional(),
  endedAtMs: z.int(),
  /** The log index of the backed-up state. */
  rev: z.int().optional(),
  sizeBytes: z.int().optional(),
  sha256: z.string().optional(),
  /** When it was last verified by reading, decrypting and loading it. `contents` has the object count per kind. */
  checkedAtMs: z.int().optional(),
  contents: z.record(z.string(), z.int()).optional(),
  volumes: z.array(SavedVolume).optional(),
  /** Volumes that were not saved because a server, device or plugin stores them. At most 100. */
  skippedVolumes: z.array(SkippedVolume).optional(),
  images: z.array(SavedImage).optional(),
  /** The retention rules have expired it. It remains because `volumes` lists the newest copies of those volumes. */
  isKeptForVolumes: z.boolean().optional(),
  /** Retention keeps it as the last backup from before these volumes became empty or much smaller. */
  keptForShrunk: z.array(z.string()).optional(),
  /** The backups that retention deleted after this one. At most 100. */
  expiredBackups: z.array(z.string()).optional(),
  /** Why retention failed after this backup. */
  retentionError: z.string().optional(),
  /** The last drill. */
  drill: BackupDrill.optional(),
  /** The passphrase of the schedule does not open it. */
  hasOtherPassphrase: z.boolean().optional(),
  /** The passphrase that `hasOtherPassphrase` refers to. */
  passphraseId: z.string().optional(),
  /** Counts changes. Of the record and the status file in the destination, the one with the higher count is right. */
  statusVersion: z.int().optional(),
  /** Absent if the manager has no history database. */
  history: SavedHistory.optional(),
  /** Why the backup failed or is unusable. */
  error: z.string().optional(),
  errorCode: BackupErrorCode.optional(),
  /** Consecutive failures, including this one. */
  failures: z.int().optional(),
});
export type BackupRecord = z.infer<typeof BackupRecord>;

/** `failed`: nothing was written. `damaged`: a check, restore or drill failed. `incomplete`: a part was not saved. */
export const BackupState = z.enum(['good', 'incomplete', 'damaged', 'failed']);
export type BackupState = z.infer<typeof BackupState>;

/** Something about backups that needs attention. */
export const BackupProblem = z.object({
  kind: z.enum(['failed', 'incomplete', 'damaged', 'overdue', 'retention', 'drill', 'local']),
  /** Absent for the cluster's schedule. */
  stack: z.string().optional(),
  destination: z.string().optional(),
  backup: z.string().optional(),
  /** In English, with the stack, destination or backup that it is about. */
  message: z.string(),
});
export type BackupProblem = z.infer<typeof BackupProblem>;
