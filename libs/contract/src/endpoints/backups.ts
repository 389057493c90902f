import { z } from 'zod';

import {
  BackupBucket,
  BackupFolder,
  BackupKeep,
  BackupPassphrase,
  BackupPlace,
  BackupRecord,
  BackupTiming,
  BackupVolumes,
} from '@skep/model';

import { endpoint } from '../endpoint.ts';
import { QueryFlag, Ref, Removed, changed, page } from '../query.ts';

/** When and where the cluster backs itself up. Nobody reads the passphrase, nor the secret key of the storage. */
export const BackupScheduleView = z.strictObject({
  place: z.discriminatedUnion('type', [BackupFolder, BackupBucket.omit({ secretAccessKey: true })]),
  timing: BackupTiming,
  keep: BackupKeep,
  volumes: BackupVolumes.optional(),
  images: z.boolean().optional(),
  setAtMs: z.int(),
  nextAtMs: z.int(),
});
export type BackupScheduleView = z.infer<typeof BackupScheduleView>;

/** Work on backups. The leader runs one job at a time and keeps the last ones in memory. */
export const BackupJobView = z.object({
  id: z.string(),
  type: z.enum(['backup', 'check', 'restore-images']),
  state: z.enum(['queued', 'running', 'completed', 'failed']),
  /** The volume (`node/name`) or image in progress. */
  current: z.string().optional(),
  /** Bytes processed so far. */
  bytes: z.number(),
  /** The backup that a completed job made or read. It can still lack volumes, each with its `error`. */
  backup: BackupRecord.optional(),
  error: z.object({ code: z.string(), message: z.string() }).optional(),
});
export type BackupJobView = z.infer<typeof BackupJobView>;

/** Absent: the newest backup, and the passphrase of the schedule. */
const backupChoice = {
  name: z.string().min(1).max(256).optional(),
  passphrase: z.string().min(1).max(1024).optional(),
};

export const backupEndpoints = {
  getBackupSchedule: endpoint({
    method: 'GET',
    path: '/cluster/backup-schedule',
    tag: 'cluster',
    summary: 'When the cluster backs itself up, where to, and what is kept; null when it does not',
    access: 'cluster.read',
    response: z.strictObject({ schedule: BackupScheduleView.nullable() }),
  }),
  putBackupSchedule: endpoint({
    method: 'PUT',
    path: '/cluster/backup-schedule',
    tag: 'cluster',
    summary: 'Back the cluster up on a schedule. The leader first tries to write, read and delete there',
    access: 'cluster.backup',
    body: z.strictObject({
      place: BackupPlace,
      timing: BackupTiming,
      keep: BackupKeep,
      /** Seals the backups; absent: that of the schedule there is. */
      passphrase: BackupPassphrase.optional(),
      /** Absent: backups hold the state of the cluster alone. */
      volumes: BackupVolumes.optional(),
      /** Include the images that services need and no registry holds. */
      images: z.boolean().optional(),
    }),
    response: changed(BackupScheduleView),
    example: {
      place: { type: 'folder', path: '/mnt/backups' },
      timing: { type: 'daily', at: '03:30', timeZone: 'Europe/Paris' },
      keep: { daily: 7, weekly: 4 },
      passphrase: 'a long sentence that you keep elsewhere',
    },
  }),
  removeBackupSchedule: endpoint({
    method: 'DELETE',
    path: '/cluster/backup-schedule',
    tag: 'cluster',
    summary: 'Make no more backups. Those there are stay',
    access: 'cluster.backup',
    response: Removed,
  }),
  listBackups: endpoint({
    method: 'GET',
    path: '/cluster/backups',
    tag: 'cluster',
    summary: 'Backups of the schedule, the newest first, and the last failure',
    access: 'cluster.read',
    response: page(BackupRecord),
  }),
  makeBackup: endpoint({
    method: 'POST',
    path: '/cluster/backups',
    tag: 'cluster',
    summary: 'Make a backup now, where the schedule has them',
    access: 'cluster.backup',
    status: 201,
    response: z.strictObject({ item: BackupRecord }),
  }),
  checkBackup: endpoint({
    method: 'POST',
    path: '/cluster/backups/check',
    tag: 'cluster',
    summary: 'Restore drill: fetch a backup, open it, load it aside, and tell what is in it',
    access: 'cluster.backup',
    body: z.strictObject(backupChoice),
    response: z.strictObject({ item: BackupRecord }),
    example: { name: 'skep-2hq5xk0v4m1n-20261129T033000Z.backup' },
  }),
  startBackupJob: endpoint({
    method: 'POST',
    path: '/cluster/backup-jobs',
    tag: 'cluster',
    summary: 'Start a backup, a check of a backup, or a restore of its images, and return the job at once',
    access: 'cluster.backup',
    status: 201,
    body: z.discriminatedUnion('type', [
      z.strictObject({ type: z.literal('backup') }),
      z.strictObject({ type: z.literal('check'), ...backupChoice }),
      /** Without `node`, the leader's node loads them. Other nodes get them from there. */
      z.strictObject({ type: z.literal('restore-images'), ...backupChoice, node: Ref.optional() }),
    ]),
    response: z.object({ item: BackupJobView }),
    example: { type: 'backup' },
  }),
  getBackupJob: endpoint({
    method: 'GET',
    path: '/cluster/backup-jobs/:job',
    tag: 'cluster',
    summary: 'Progress and result of a backup job. A change of leader ends the job, which is then not found',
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
      'Bring a volume of a backup back to a node, where it must be missing or empty. Answers after 20 seconds at the latest; the same request follows it until `isDone`',
    access: 'cluster.backup',
    body: z.strictObject({
      volume: z.string().min(1).max(255),
      /** Whose volume it was; needed when several nodes had one of this name. */
      node: z.string().min(1).max(255).optional(),
      /** Absent: the newest that has it. */
      backup: z.string().min(1).max(256).optional(),
      /** Absent: the node that it was on. */
      toNode: z.string().min(1).max(255).optional(),
      /** Absent: its name. */
      toVolume: z
        .string()
        .max(255)
        .regex(/^[a-zA-Z0-9][a-zA-Z0-9_.-]+$/, 'must be a name for a volume')
        .optional(),
      /** Absent: that of the schedule. */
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
