import { z } from 'zod';

import {
  BackupBucket,
  BackupFolder,
  BackupRetention,
  BackupPassphrase,
  BackupDestinationSpec,
  BackupRecord,
  BackupTiming,
  BackupVolumes,
} from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { QueryFlag, Ref, Removed, changed, page } from '../schemas/query.ts';
import { renamedFrom } from '../schemas/renamed-fields.ts';
import { SavedHistoryView } from '../schemas/views.ts';

const [Interval, Daily] = BackupTiming.options;

const timingShape = {
  frequency: renamedFrom(
    'timing',
    z.discriminatedUnion('type', [
      z.strictObject({
        type: Interval.shape.type,
        intervalMs: renamedFrom('everyMs', Interval.shape.everyMs),
      }),
      Daily,
    ]),
  ),
  retention: renamedFrom('keep', BackupRetention),
};

/** The result of one backup. */
export const BackupRecordView = z.strictObject({
  ...BackupRecord.omit({ place: true }).shape,
  /** Such as `/mnt/backups` or `s3://bucket/prefix`. */
  destination: renamedFrom('place', BackupRecord.shape.place),
  history: SavedHistoryView.optional(),
});
export type BackupRecordView = z.infer<typeof BackupRecordView>;

/** The backup schedule, without the passphrase and the secret access key. */
export const BackupScheduleView = z.strictObject({
  destination: renamedFrom(
    'place',
    z.discriminatedUnion('type', [BackupFolder, BackupBucket.omit({ secretAccessKey: true })]),
  ),
  ...timingShape,
  volumes: BackupVolumes.optional(),
  images: z.boolean().optional(),
  setAtMs: z.int(),
  nextAtMs: z.int(),
});
export type BackupScheduleView = z.infer<typeof BackupScheduleView>;

/** A backup job. The leader runs one job at a time and keeps the recent ones in memory. */
export const BackupJobView = z.object({
  id: z.string(),
  type: z.enum(['backup', 'check', 'restore-images']),
  state: z.enum(['queued', 'running', 'completed', 'failed']),
  /** The volume (`node/name`) or image in progress. */
  current: z.string().optional(),
  /** Bytes processed so far. */
  bytes: z.number(),
  /** The backup that a completed job created or read. It can still lack volumes, each with its `error`. */
  backup: BackupRecordView.optional(),
  error: z.object({ code: z.string(), message: z.string() }).optional(),
});
export type BackupJobView = z.infer<typeof BackupJobView>;

/** Default to the newest backup and the passphrase of the schedule. */
const backupChoice = {
  name: z.string().min(1).max(256).optional(),
  passphrase: z.string().min(1).max(1024).optional(),
};

export const backupEndpoints = {
  getBackupSchedule: endpoint({
    method: 'GET',
    path: '/cluster/backup-schedule',
    tag: 'cluster',
    summary: 'Get the backup schedule, or null if there is none',
    access: 'cluster.read',
    response: z.strictObject({ schedule: BackupScheduleView.nullable() }),
  }),
  putBackupSchedule: endpoint({
    method: 'PUT',
    path: '/cluster/backup-schedule',
    tag: 'cluster',
    summary:
      'Set the backup schedule. The leader first checks that it can write, read and delete at the destination',
    access: 'cluster.backup',
    body: z.strictObject({
      destination: renamedFrom('place', BackupDestinationSpec),
      ...timingShape,
      /** Encrypts the backups. Defaults to the passphrase of the existing schedule. */
      passphrase: BackupPassphrase.optional(),
      /** If absent, backups contain no volumes. */
      volumes: BackupVolumes.optional(),
      /** Include the images that services need and no registry holds. */
      images: z.boolean().optional(),
    }),
    response: changed(BackupScheduleView),
    example: {
      destination: { type: 'folder', path: '/mnt/backups' },
      frequency: { type: 'daily', at: '03:30', timeZone: 'Europe/Paris' },
      retention: { daily: 7, weekly: 4 },
      passphrase: 'a long passphrase stored outside the cluster',
    },
  }),
  removeBackupSchedule: endpoint({
    method: 'DELETE',
    path: '/cluster/backup-schedule',
    tag: 'cluster',
    summary: 'Remove the backup schedule. Existing backups are kept',
    access: 'cluster.backup',
    response: Removed,
  }),
  listBackups: endpoint({
    method: 'GET',
    path: '/cluster/backups',
    tag: 'cluster',
    summary: 'List backups and the last failed attempt, newest first',
    access: 'cluster.read',
    response: page(BackupRecordView),
  }),
  makeBackup: endpoint({
    method: 'POST',
    path: '/cluster/backups',
    tag: 'cluster',
    summary: 'Create a backup at the destination of the schedule',
    access: 'cluster.backup',
    status: 201,
    response: z.strictObject({ item: BackupRecordView }),
  }),
  checkBackup: endpoint({
    method: 'POST',
    path: '/cluster/backups/check',
    tag: 'cluster',
    summary: 'Verify a backup: download it, decrypt it and load it into a temporary store',
    access: 'cluster.backup',
    body: z.strictObject(backupChoice),
    response: z.strictObject({ item: BackupRecordView }),
    example: { name: 'skep-2hq5xk0v4m1n-20261129T033000Z.backup' },
  }),
  startBackupJob: endpoint({
    method: 'POST',
    path: '/cluster/backup-jobs',
    tag: 'cluster',
    summary: 'Start a job that creates a backup, verifies one or restores its images',
    access: 'cluster.backup',
    status: 201,
    body: z.discriminatedUnion('type', [
      z.strictObject({ type: z.literal('backup') }),
      z.strictObject({ type: z.literal('check'), ...backupChoice }),
      /** `node` loads the images, and other nodes pull them from it. Defaults to the leader. */
      z.strictObject({ type: z.literal('restore-images'), ...backupChoice, node: Ref.optional() }),
    ]),
    response: z.object({ item: BackupJobView }),
    example: { type: 'backup' },
  }),
  getBackupJob: endpoint({
    method: 'GET',
    path: '/cluster/backup-jobs/:job',
    tag: 'cluster',
    summary:
      'Get the progress and result of a backup job. A leader change ends the job, which then returns 404',
    access: 'cluster.backup',
    isAtLeader: true,
    params: z.strictObject({ job: Ref }),
    response: z.object({ item: BackupJobView }),
  }),
  removeBackup: endpoint({
    method: 'DELETE',
    path: '/cluster/backups/:backup',
    tag: 'cluster',
    summary:
      'Delete a backup. Requires `force` if it is the newest good backup or has the newest copy of a volume',
    access: 'cluster.backup',
    params: z.strictObject({ backup: Ref }),
    query: z.strictObject({ force: QueryFlag.optional() }),
    response: Removed,
  }),
  restoreVolume: endpoint({
    method: 'POST',
    path: '/cluster/backups/restore-volume',
    tag: 'cluster',
    summary:
      'Restore a volume to a node on which it is missing or empty. Returns within 20 seconds; repeat the request until `isDone` is true',
    access: 'cluster.backup',
    body: z.strictObject({
      volume: z.string().min(1).max(255),
      /** The volume's original node. Required if several nodes had a volume with this name. */
      node: z.string().min(1).max(255).optional(),
      /** Defaults to the newest backup that contains the volume. */
      backup: z.string().min(1).max(256).optional(),
      /** Defaults to the original node. */
      toNode: z.string().min(1).max(255).optional(),
      /** Defaults to the original name. */
      toVolume: z
        .string()
        .max(255)
        .regex(/^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/, 'must be a valid volume name')
        .optional(),
      /** Defaults to the passphrase of the schedule. */
      passphrase: z.string().min(1).max(1024).optional(),
    }),
    response: z.strictObject({
      isDone: z.boolean(),
      backup: z.string(),
      node: z.string(),
      volume: z.string(),
      /** Restored so far. */
      sizeBytes: z.int(),
    }),
    example: { volume: 'data', node: 'worker-2' },
  }),
};
