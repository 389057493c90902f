import { z } from 'zod';

import { objectMetaShape } from './meta.ts';

/** A folder on the host of whichever manager leads: a network mount, or one folder on each. */
export const BackupFolder = z.strictObject({
  type: z.literal('folder'),
  path: z
    .string()
    .max(4096)
    .regex(/^\/[^\0]*$/, 'must be an absolute path'),
});
export type BackupFolder = z.infer<typeof BackupFolder>;

/** Storage that speaks S3. The secret key signs requests and is never sent. */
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
  /** What all names begin with: `skep/production/`. */
  prefix: z
    .string()
    .max(512)
    .regex(/^[A-Za-z0-9._/-]*$/, 'may contain only letters, digits, dots, dashes, underscores and slashes')
    .optional(),
  accessKeyId: z.string().min(1).max(256),
  secretAccessKey: z.string().min(1).max(1024),
  /** The bucket is in the path and not in the name of the host; most servers of one's own want it so. */
  isPathStyle: z.boolean().optional(),
  /** Certificates to trust in place of the known authorities. */
  caPem: z.string().max(65_536).optional(),
});
export type BackupBucket = z.infer<typeof BackupBucket>;

export const BackupPlace = z.discriminatedUnion('type', [BackupFolder, BackupBucket]);
export type BackupPlace = z.infer<typeof BackupPlace>;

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

/** A backup stays while one of the rules wants it: the newest ones, and the newest of each day, week and month. */
export const BackupKeep = z
  .strictObject({ last: Count, daily: Count, weekly: Count, monthly: Count })
  .refine((keep) => Object.values(keep).some((count) => count !== undefined), 'must have at least one rule');
export type BackupKeep = z.infer<typeof BackupKeep>;

export const BackupPassphrase = z.string().min(12).max(1024);

/** Volumes that backups hold as well: those of all nodes, or those with one of the names. */
export const BackupVolumes = z.union([
  z.literal('all'),
  z.array(z.string().min(1).max(255)).min(1).max(1000),
]);
export type BackupVolumes = z.infer<typeof BackupVolumes>;

/** `hook_failed`: a backup hook failed. `damaged`: a check found damage, and a later check may clear it. */
const BackupErrorCode = z.enum(['hook_failed', 'damaged']);

/** What became of a node's volume in a backup. */
export const SavedVolume = z.strictObject({
  /** Hostname; empty name: the node's volumes could not be listed. */
  node: z.string(),
  name: z.string(),
  /** The size of its files. */
  sizeBytes: z.int().optional(),
  /** What this backup added to the destination. */
  uploadedBytes: z.int().optional(),
  /** How long its containers were frozen. Absent for a copy by 0.2.0, which is not the state of one instant. */
  frozenMs: z.int().optional(),
  /** Why it is not in the backup. */
  error: z.string().optional(),
  errorCode: BackupErrorCode.optional(),
});
export type SavedVolume = z.infer<typeof SavedVolume>;

/** An image in a backup. */
export const SavedImage = z.strictObject({
  /** The reference that a service uses. */
  name: z.string(),
  sizeBytes: z.int().optional(),
  uploadedBytes: z.int().optional(),
  /** Why it is not in the backup. */
  error: z.string().optional(),
  errorCode: BackupErrorCode.optional(),
});
export type SavedImage = z.infer<typeof SavedImage>;

/** What a backup has of the history: audit log, events, and former versions of services and stacks. */
export const SavedHistory = z.strictObject({
  records: z.int(),
  /** Time of the oldest. */
  sinceMs: z.int().optional(),
  /** Older ones were left out. */
  isCut: z.boolean().optional(),
  /** Why it is not in the backup. */
  error: z.string().optional(),
});
export type SavedHistory = z.infer<typeof SavedHistory>;

/** When the cluster backs itself up, and where to. There is one at most; it is never changed, only replaced. */
export const BackupPlan = z.strictObject({
  ...objectMetaShape,
  place: BackupPlace,
  timing: BackupTiming,
  keep: BackupKeep,
  passphrase: BackupPassphrase,
  volumes: BackupVolumes.optional(),
  /** Include the images that services need and no registry holds. */
  images: z.boolean().optional(),
});
export type BackupPlan = z.infer<typeof BackupPlan>;

/** What became of a backup: made and found good, or failed. */
export const BackupRecord = z.strictObject({
  ...objectMetaShape,
  /** Of the file. */
  name: z.string(),
  /** For people: `/mnt/backups`, `s3://bucket/prefix`. */
  place: z.string(),
  /** The manager that made it; a folder may be on its host alone. */
  nodeId: z.string(),
  /** The time of the plan that it was made for; absent when somebody asked for it. */
  dueAtMs: z.int().optional(),
  endedAtMs: z.int(),
  /** Log index of the state in it. */
  rev: z.int().optional(),
  sizeBytes: z.int().optional(),
  sha256: z.string().optional(),
  /** When it was last read back, opened and loaded, and how many objects of each kind are in it. */
  checkedAtMs: z.int().optional(),
  contents: z.record(z.string(), z.int()).optional(),
  volumes: z.array(SavedVolume).optional(),
  images: z.array(SavedImage).optional(),
  /** The retention rules have expired it. It remains because `volumes` lists the newest copies of those volumes. */
  isKeptForVolumes: z.boolean().optional(),
  /** Absent: the manager keeps none. */
  history: SavedHistory.optional(),
  /** Why there is none, or why it is of no use. */
  error: z.string().optional(),
  errorCode: BackupErrorCode.optional(),
  /** How many in a row have failed, this one included. */
  failures: z.int().optional(),
});
export type BackupRecord = z.infer<typeof BackupRecord>;

function isTimeZone(name: string): boolean {
  try {
    new Intl.DateTimeFormat('en', { timeZone: name });
    return true;
  } catch {
    return false;
  }
}

/** A place as people name it. */
export function backupPlaceTitle(place: BackupPlace): string {
  return place.type === 'folder' ? place.path : `s3://${place.bucket}/${place.prefix ?? ''}`;
}
