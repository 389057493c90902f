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

type Frequency = BackupScheduleView['frequency'];

/** Returns the settings of a schedule without the passphrase and the secret access key. */
export function toScheduleSettings(plan: BackupPlan): Omit<BackupScheduleView, 'setAtMs' | 'nextAtMs'> {
  const { place, timing, keep, volumes, images } = plan;
  return defined({
    destination: withoutSecret(place),
    frequency: toFrequency(timing),
    retention: keep,
    volumes,
    images,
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

export function toRecordView({ place, history, ...record }: BackupRecord): BackupRecordView {
  return defined({ ...record, destination: place, history: history && toHistoryView(history) });
}

export function toJobView({ backup, ...job }: BackupJob): BackupJobView {
  return defined({ ...job, backup: backup && toRecordView(backup) });
}
