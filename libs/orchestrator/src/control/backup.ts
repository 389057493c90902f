import { SwarmError, defined } from '@skep/kernel';
import type { BackupPlan, BackupRecord } from '@skep/model';
import type { WriteTx } from '@skep/store';

import { invalidField, type ControlEnv } from './env.ts';
import { assertManagersSupport } from './manager-level.ts';

/** Limit on the number of records. The oldest are forgotten first; their files stay. */
export const BACKUP_RECORDS_MAX = 1000;

export type BackupPlanInput = Pick<BackupPlan, 'place' | 'timing' | 'keep' | 'volumes' | 'images'> & {
  /** Absent: the one there is. */
  readonly passphrase?: string | undefined;
};

/**
 * Sets when and where the cluster backs itself up, in place of what was set.
 * @throws SwarmError `invalid_argument`, `failed_precondition` while a manager does not know backups.
 */
export function setBackupPlan(tx: WriteTx, input: BackupPlanInput, env: ControlEnv): BackupPlan {
  assertManagersSupport(tx, 'scheduledBackups', 'scheduled backups');
  if (input.images === true) {
    assertManagersSupport(tx, 'imageBackups', 'images in backups');
  }
  const [former] = tx.list('backupPlan');
  const passphrase = input.passphrase ?? former?.passphrase;
  if (passphrase === undefined) {
    throw invalidField('passphrase', 'a passphrase is required to encrypt backups');
  }
  clearPlans(tx);
  // Earlier managers do not know `images`, so it is stored only when it is set.
  const images = input.images === true ? true : undefined;
  return tx.create('backupPlan', defined({ ...input, images, passphrase, id: env.newId() }));
}

/** Backups are made no more; those there are stay. @throws SwarmError `not_found`. */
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

/** What is to be recorded of a backup. */
export type BackupResult = Omit<BackupRecord, 'id' | 'version' | 'createdAtMs' | 'updatedAtMs' | 'failures'>;

/**
 * Records what became of a backup. It is made anew each time: earlier managers pass over these records, so no entry may
 * depend on one. Of failures the last is kept, with their number since the last good backup.
 */
export function recordBackup(tx: WriteTx, result: BackupResult, env: ControlEnv): BackupRecord {
  const records = tx.list('backup');
  const hasFailed = result.rev === undefined;
  const failed = records.filter(({ rev }) => rev === undefined);
  // A backup that was there already and is checked once more says nothing of whether new ones can be made.
  const isNew = !records.some(({ name, rev }) => name === result.name && rev !== undefined);
  const same = records.filter(
    ({ name, place, rev }) =>
      name === result.name && place === result.place && (!hasFailed || rev === undefined),
  );
  const gone = new Set([...same, ...(hasFailed || isNew ? failed : [])].map(({ id }) => id));
  // Retention depends on records of damage, and on those of backups that are kept for their volumes.
  const weight = ({ error, isKeptForVolumes }: BackupRecord): number =>
    Number(error !== undefined || isKeptForVolumes === true);
  const left = records
    .filter(({ id }) => !gone.has(id))
    .sort((a, b) => weight(b) - weight(a) || b.endedAtMs - a.endedAtMs);
  for (const id of [...gone, ...left.slice(BACKUP_RECORDS_MAX - 1).map((record) => record.id)]) {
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

/** Changes that bring the records of one destination in line with its contents. */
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
  // The schedule must still see that its last time was served, so a newer backup inherits that time.
  const [served] = records.toSorted((a, b) => (b.dueAtMs ?? 0) - (a.dueAtMs ?? 0));
  if (served?.dueAtMs !== undefined && forget.includes(served.name)) {
    const heir = records.find(({ name }) => name > served.name && !forget.includes(name));
    if (heir !== undefined) {
      put.set(heir.name, { ...(put.get(heir.name) ?? backupResultOf(heir)), dueAtMs: served.dueAtMs });
    }
  }
  for (const { id } of records.filter(({ name }) => forget.includes(name) || put.has(name))) {
    tx.remove('backup', id);
  }
  for (const result of put.values()) {
    tx.create('backup', defined({ ...result, id: env.newId() }));
  }
}
