import { SwarmError, defined, isFromFuture } from '@skep/kernel';
import type { BackupPlan, BackupRecord } from '@skep/model';
import type { WriteTx } from '@skep/store';

import type { BackupResult } from '../backups/health.ts';
import { assertManagersSupport } from '../nodes/manager-level.ts';
import { invalidField, type ControlEnv } from './env.ts';

/** Maximum number of records. The oldest are deleted first; their files remain. */
export const BACKUP_RECORDS_MAX = 1000;

export type BackupPlanInput = Pick<BackupPlan, 'place' | 'timing' | 'keep' | 'volumes' | 'images'> & {
  /** Defaults to the current passphrase. */
  readonly passphrase?: string | undefined;
};

/**
 * Creates or replaces the backup schedule.
 * @throws SwarmError `invalid_argument`, or `failed_precondition` while a manager is too old.
 */
export function setBackupPlan(tx: WriteTx, input: BackupPlanInput, env: ControlEnv): BackupPlan {
  assertManagersSupport(tx, 'scheduledBackups', 'scheduled backups');
  if (input.images === true) {
    assertManagersSupport(tx, 'imageBackups', 'images in backups');
  }
  const [previous] = tx.list('backupPlan');
  const passphrase = input.passphrase ?? previous?.passphrase;
  if (passphrase === undefined) {
    throw invalidField('passphrase', 'a passphrase is required to encrypt backups');
  }
  clearPlans(tx);
  // Older managers do not support `images`, so it is stored only when it is set.
  const images = input.images === true ? true : undefined;
  return tx.create('backupPlan', defined({ ...input, images, passphrase, id: env.newId() }));
}

/** Removes the backup schedule. Existing backups remain. @throws SwarmError `not_found`. */
export function removeBackupPlan(tx: WriteTx): BackupPlan {
  const [plan] = tx.list('backupPlan');
  if (plan === undefined) {
    throw new SwarmError('not_found', 'no backups are scheduled');
  }
  clearPlans(tx);
  return plan;
}

function clearPlans(tx: WriteTx): void {
  for (const { id } of tx.list('backupPlan')) {
    tx.remove('backupPlan', id);
  }
}

/**
 * Records the outcome of a backup. Always recreates the record, because older managers skip these objects and so no
 * entry may depend on one. Keeps only the last failure, with the number of failures since the last successful backup.
 */
export function recordBackup(tx: WriteTx, result: BackupResult, env: ControlEnv): BackupRecord {
  const records = tx.list('backup');
  const hasFailed = result.rev === undefined;
  const failed = records.filter(({ rev }) => rev === undefined);
  // Verifying an existing backup does not show that new backups work.
  const isNew = !records.some(({ name, rev }) => name === result.name && rev !== undefined);
  const same = records.filter(
    ({ name, place, rev }) =>
      name === result.name && place === result.place && (!hasFailed || rev === undefined),
  );
  const superseded = new Set([...same, ...(hasFailed || isNew ? failed : [])].map(({ id }) => id));
  // Retention depends on records of damage, and on those of backups that are kept for their volumes.
  const weight = ({ error, isKeptForVolumes }: BackupRecord): number =>
    Number(error !== undefined || isKeptForVolumes === true);
  const remaining = records
    .filter(({ id }) => !superseded.has(id))
    .sort((a, b) => weight(b) - weight(a) || b.endedAtMs - a.endedAtMs);
  for (const id of [...superseded, ...remaining.slice(BACKUP_RECORDS_MAX - 1).map((record) => record.id)]) {
    tx.remove('backup', id);
  }
  const failures = hasFailed ? Math.max(0, ...failed.map((record) => record.failures ?? 0)) + 1 : undefined;
  return tx.create('backup', defined({ ...result, id: env.newId(), failures }));
}

/** The fields of a record that {@link recordBackup} takes. */
export function backupResultOf(record: BackupRecord): BackupResult {
  const { id: _id, version: _v, createdAtMs: _c, updatedAtMs: _u, failures: _f, ...result } = record;
  return result;
}

/** Changes that reconcile the records of one destination with its contents. */
interface BackupRecordChanges {
  readonly place: string;
  /** Names of backups that no longer exist. */
  readonly forget: readonly string[];
  /** Backups to add, or to replace by name. */
  readonly put: readonly BackupResult[];
}

/** Unlike {@link recordBackup}, this leaves the record of the last failure alone: no backup was attempted. */
export function updateBackupRecords(tx: WriteTx, changes: BackupRecordChanges, env: ControlEnv): void {
  const { place, forget } = changes;
  const records = tx.list('backup').filter((record) => record.rev !== undefined && record.place === place);
  const put = new Map(changes.put.map((result) => [result.name, result]));
  // The schedule must not repeat its last run, so a newer backup inherits `dueAtMs`.
  const [lastScheduled] = records
    .filter(({ endedAtMs }) => !isFromFuture(endedAtMs, tx.nowMs))
    .sort((a, b) => (b.dueAtMs ?? 0) - (a.dueAtMs ?? 0));
  if (lastScheduled?.dueAtMs !== undefined && forget.includes(lastScheduled.name)) {
    const successor = records.find(({ name }) => name > lastScheduled.name && !forget.includes(name));
    if (successor !== undefined) {
      put.set(successor.name, {
        ...(put.get(successor.name) ?? backupResultOf(successor)),
        dueAtMs: lastScheduled.dueAtMs,
      });
    }
  }
  for (const { id } of records.filter(({ name }) => forget.includes(name) || put.has(name))) {
    tx.remove('backup', id);
  }
  for (const result of put.values()) {
    tx.create('backup', defined({ ...result, id: env.newId() }));
  }
}
