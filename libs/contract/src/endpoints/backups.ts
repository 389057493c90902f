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
  BackupVolumeNames,
  BackupPlan,
  BackupProblem,
  BackupState,
  ObjectName,
  ScheduledVolumes,
} from '@skep/model';

import { endpoint } from '../schemas/endpoint.ts';
import { QueryFlag, Ref, Removed, changed, page } from '../schemas/query.ts';
import { SavedHistoryView } from '../schemas/views.ts';

const [Interval, Daily] = BackupTiming.options;

const timingShape = {
  frequency: z.discriminatedUnion('type', [
    z.strictObject({
      type: Interval.shape.type,
      intervalMs: Interval.shape.everyMs,
    }),
    Daily,
  ]),
  retention: BackupRetention,
};

/** One backup in one destination. With a secondary destination, two items have the same name. */
export const BackupRecordView = z.strictObject({
  ...BackupRecord.omit({ place: true, passphraseId: true, statusVersion: true }).shape,
  state: BackupState,
  /** Such as `/mnt/backups` or `s3://bucket/prefix`. */
  destination: BackupRecord.shape.place,
  history: SavedHistoryView.optional(),
});
export type BackupRecordView = z.infer<typeof BackupRecordView>;

const DestinationView = z.discriminatedUnion('type', [
  BackupFolder,
  BackupBucket.omit({ secretAccessKey: true }),
]);

const stackTimingShape = {
  frequency: z.discriminatedUnion('type', [
    z.strictObject({ type: Interval.shape.type, intervalMs: Interval.shape.everyMs }),
    Daily,
  ]),
  retention: BackupRetention,
};

const StackScheduleView = z.strictObject({
  stack: z.string(),
  ...stackTimingShape,
  setAtMs: z.int(),
  /** Absent while the stack does not exist. */
  nextAtMs: z.int().optional(),
  lastDrill: BackupPlan.shape.lastDrill,
});

/** The backup schedule, without the passphrase and the secret access keys. */
export const BackupScheduleView = z.strictObject({
  destination: DestinationView,
  /** Receives a copy of each backup. */
  secondaryDestination: DestinationView.optional(),
  /** Stacks with their own timing and retention. The cluster's scheduled backups omit their volumes. */
  stacks: z.array(StackScheduleView).optional(),
  drillIntervalMs: BackupPlan.shape.drillIntervalMs,
  lastDrill: BackupPlan.shape.lastDrill,
  ...timingShape,
  /** Absent: none. */
  volumes: BackupVolumes.optional(),
  images: z.boolean().optional(),
  setAtMs: z.int(),
  nextAtMs: z.int(),
});
export type BackupScheduleView = z.infer<typeof BackupScheduleView>;

/** A backup job. The leader runs one job at a time and keeps the recent ones in memory. */
export const BackupJobView = z.object({
  id: z.string(),
  type: z.enum(['backup', 'check', 'restore-images', 'drill']),
  state: z.enum(['queued', 'running', 'completed', 'failed']),
  /** The volume (`node/name`) or image in progress. */
  current: z.string().optional(),
  /** Bytes processed so far. */
  bytes: z.number(),
  /** The backup that the job created or read. A job fails if its backup lacks a part, which then has an `error`. */
  backup: BackupRecordView.optional(),
  /** Such as the failure of one of two destinations. */
  warnings: z.array(z.string()).optional(),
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
    scope: 'cluster',
    response: z.strictObject({
      schedule: BackupScheduleView.nullable(),
      /** What the alerts and `swarm doctor` report. Absent without a schedule. */
      problems: z.array(BackupProblem).optional(),
    }),
  }),
  putBackupSchedule: endpoint({
    method: 'PUT',
    path: '/cluster/backup-schedule',
    tag: 'cluster',
    summary:
      'Set the backup schedule. The schedules of stacks and the secondary destination remain. The leader first checks that it can write, read and delete at the destination, and that a directory is shared storage',
    access: 'cluster.backup',
    scope: 'cluster',
    body: z.strictObject({
      destination: BackupDestinationSpec,
      ...timingShape,
      /** Encrypts the backups. Defaults to the passphrase of the existing schedule. */
      passphrase: BackupPassphrase.optional(),
      /** Defaults to `all`. */
      volumes: ScheduledVolumes.optional(),
      /** Include the images that services need and no registry holds. Defaults to true. */
      images: z.boolean().optional(),
      /** How often the newest backup of each schedule is drilled. Absent: unchanged. Null: never. */
      drillIntervalMs: BackupPlan.shape.drillIntervalMs.unwrap().nullable().optional(),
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
    summary: 'Remove the backup schedule, with those of stacks. Existing backups are kept',
    access: 'cluster.backup',
    scope: 'cluster',
    response: Removed,
  }),
  putStackBackupSchedule: endpoint({
    method: 'PUT',
    path: '/cluster/backup-schedule/stacks/:stack',
    tag: 'cluster',
    summary:
      "Set the backup timing and retention of a stack. It uses the destinations and passphrase of the cluster's schedule",
    access: 'cluster.backup',
    scope: 'cluster',
    params: z.strictObject({ stack: ObjectName }),
    body: z.strictObject(stackTimingShape),
    response: changed(BackupScheduleView),
    example: { frequency: { type: 'interval', intervalMs: 3_600_000 }, retention: { last: 24, daily: 7 } },
  }),
  removeStackBackupSchedule: endpoint({
    method: 'DELETE',
    path: '/cluster/backup-schedule/stacks/:stack',
    tag: 'cluster',
    summary: 'Remove the backup schedule of a stack. Existing backups are kept',
    access: 'cluster.backup',
    scope: 'cluster',
    params: z.strictObject({ stack: ObjectName }),
    response: Removed,
  }),
  putSecondaryBackupDestination: endpoint({
    method: 'PUT',
    path: '/cluster/backup-schedule/secondary',
    tag: 'cluster',
    summary: 'Set a secondary destination, which receives a copy of each backup. The leader tests it first',
    access: 'cluster.backup',
    scope: 'cluster',
    body: z.strictObject({ destination: BackupDestinationSpec }),
    response: changed(BackupScheduleView),
    example: { destination: { type: 'folder', path: '/mnt/offsite' } },
  }),
  removeSecondaryBackupDestination: endpoint({
    method: 'DELETE',
    path: '/cluster/backup-schedule/secondary',
    tag: 'cluster',
    summary: 'Stop using the secondary destination. Its files are kept',
    access: 'cluster.backup',
    scope: 'cluster',
    response: Removed,
  }),
  listBackups: endpoint({
    method: 'GET',
    path: '/cluster/backups',
    tag: 'cluster',
    summary: 'List backups and the last failed attempt, newest first',
    access: 'cluster.read',
    scope: 'cluster',
    /** `stack`: only the backups of that stack, and those that have one of its volumes. */
    query: z.strictObject({ stack: ObjectName.optional() }),
    response: page(BackupRecordView),
  }),
  makeBackup: endpoint({
    method: 'POST',
    path: '/cluster/backups',
    tag: 'cluster',
    summary: 'Create a backup at the destination of the schedule',
    access: 'cluster.backup',
    scope: 'cluster',
    status: 201,
    response: z.strictObject({ item: BackupRecordView }),
  }),
  checkBackup: endpoint({
    method: 'POST',
    path: '/cluster/backups/check',
    tag: 'cluster',
    summary: 'Verify a backup: download it, decrypt it and load it into a temporary store',
    access: 'cluster.backup',
    scope: 'cluster',
    body: z.strictObject(backupChoice),
    response: z.strictObject({ item: BackupRecordView }),
    example: { name: 'skep-2hq5xk0v4m1n-20261129T033000Z.backup' },
  }),
  startBackupJob: endpoint({
    method: 'POST',
    path: '/cluster/backup-jobs',
    tag: 'cluster',
    summary: 'Start a job that creates a backup, verifies or drills one, or restores its images',
    access: 'cluster.backup',
    scope: 'cluster',
    status: 201,
    body: z.discriminatedUnion('type', [
      /** With `stack` or `volumes` (not both), it has the cluster state and only those volumes, whatever the schedule includes. */
      z.strictObject({
        type: z.literal('backup'),
        stack: ObjectName.optional(),
        volumes: BackupVolumeNames.optional(),
      }),
      /** Restores into scratch volumes. Unless all pass, the job fails, and its `backup.drill` has the results. */
      z.strictObject({ type: z.literal('drill'), ...backupChoice }),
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
    scope: 'cluster',
    isAtLeader: true,
    params: z.strictObject({ job: Ref }),
    response: z.object({ item: BackupJobView }),
  }),
  removeBackup: endpoint({
    method: 'DELETE',
    path: '/cluster/backups/:backup',
    tag: 'cluster',
    summary:
      'Delete a backup from all destinations. Requires `force` if it is the newest good backup or has the newest copy of a volume',
    access: 'cluster.backup',
    scope: 'cluster',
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
    scope: 'cluster',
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
