import type { BackupJobView, BackupRecordView, BackupScheduleView, SavedHistoryView } from '@skep/contract';
import type { BackupJob } from '@skep/controlplane/backups';
import { defined } from '@skep/kernel';
import type {
  BackupDestinationSpec,
  BackupPlan,
  BackupRecord,
  BackupTiming,
  SavedHistory,
} from '@skep/model';
import {
  backupErrorOf,
  backupStateOf,
  destinationsOf,
  newestBackupsFirst,
  nextBackupTime,
  stackExists,
} from '@skep/orchestrator';
import type { ReadTx } from '@skep/store';

type Frequency = BackupScheduleView['frequency'];

/** Returns the settings of a schedule without the passphrase and the secret access key. */
export function toScheduleSettings(plan: BackupPlan): Omit<BackupScheduleView, 'setAtMs' | 'nextAtMs'> {
  const { place, timing, keep, volumes = 'all', images = true } = plan;
  return defined({
    destination: withoutSecret(place),
    frequency: toFrequency(timing),
    retention: keep,
    volumes: volumes === 'none' ? undefined : volumes,
    images,
  });
}

export function toScheduleView(tx: ReadTx, plan: BackupPlan, nowMs: number): BackupScheduleView {
  return defined({
    ...toScheduleSettings(plan),
    secondaryDestination: plan.secondary && withoutSecret(plan.secondary),
    stacks: plan.stacks?.map((each) =>
      defined({
        stack: each.stack,
        frequency: toFrequency(each.timing),
        retention: each.keep,
        setAtMs: each.createdAtMs,
        nextAtMs: stackExists(tx, each.stack) ? nextBackupTime(each, nowMs) : undefined,
        lastDrill: each.lastDrill,
      }),
    ),
    drillIntervalMs: plan.drillIntervalMs,
    lastDrill: plan.lastDrill,
    setAtMs: plan.createdAtMs,
    nextAtMs: nextBackupTime(plan, nowMs),
  });
}

function withoutSecret(place: BackupDestinationSpec): BackupScheduleView['destination'] {
  if (place.type === 'folder') {
    return place;
  }
  const { secretAccessKey: _secret, ...shown } = place;
  return shown;
}

function toFrequency(timing: BackupTiming): Frequency {
  return timing.type === 'interval' ? { type: 'interval', intervalMs: timing.everyMs } : timing;
}

export function toStoredTiming(frequency: Frequency): BackupTiming {
  return frequency.type === 'interval' ? { type: 'interval', everyMs: frequency.intervalMs } : frequency;
}

export function toHistoryView({ isCut, ...history }: SavedHistory): SavedHistoryView {
  return defined({ ...history, isTruncated: isCut });
}

/**
 * Marks a backup that the leader has not opened with the schedule's passphrase. The leader checks one backup at a
 * time, and only in a current destination that it can reach. Without the mark, a user could discard the old passphrase.
 */
export function withPassphraseMark(
  record: BackupRecord,
  plan: Pick<BackupPlan, 'passphraseId'> | undefined,
): BackupRecord {
  const isUnchecked =
    plan !== undefined && record.rev !== undefined && record.passphraseId !== plan.passphraseId;
  return isUnchecked ? { ...record, hasOtherPassphrase: true } : record;
}

/** Sorts backups newest first, and the copies of one backup by destination, because each check reorders the records. */
export function inListOrder(
  records: readonly BackupRecord[],
  plan: BackupPlan | undefined,
  nowMs: number,
): BackupRecord[] {
  const [primary] = plan === undefined ? [] : destinationsOf(plan).keys();
  const keyOf = ({ place }: BackupRecord) => (place === primary ? '' : place);
  return newestBackupsFirst(
    records.toSorted((a, b) => keyOf(a).localeCompare(keyOf(b), 'en')),
    nowMs,
  );
}

/** A backup without `error` is good, so a failed drill and an interruption set one. */
export function toRecordView(record: BackupRecord): BackupRecordView {
  const { place, history, passphraseId: _id, statusVersion: _version, ...shown } = record;
  return defined({
    ...shown,
    state: backupStateOf(record),
    error: backupErrorOf(record),
    destination: place,
    history: history && toHistoryView(history),
  });
}

export function toJobView({ backup, ...job }: BackupJob): BackupJobView {
  return defined({ ...job, backup: backup && toRecordView(backup) });
}
