'use client';

import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';
import type { BackupProblem } from '@skep/model';

import { call } from '../../api/call.ts';
import type { BackupJob } from '../../api/use-backup-job.ts';
import { usePolling, type PollingResult } from '../../api/use-polling.ts';
import { useBlocked } from '../session/blocked.ts';
import type { Backup } from './backup-state.ts';

export interface Backups {
  readonly schedule: BackupScheduleView | undefined;
  readonly problems: readonly BackupProblem[];
  readonly items: readonly Backup[];
}

const POLL_INTERVAL_MS = 15_000;
/** Poll interval while a user waits for the first backup of a new schedule, which starts immediately. */
const FIRST_BACKUP_POLL_INTERVAL_MS = 1_500;

function pollIntervalOf({ schedule, items }: Backups): number {
  const active =
    schedule === undefined
      ? []
      : [schedule, ...(schedule.stacks ?? [])].filter(({ nextAtMs }) => nextAtMs !== undefined);
  const isFirstAwaited = active.some(({ setAtMs }) => items.every(({ endedAtMs }) => endedAtMs < setAtMs));
  return isFirstAwaited ? FIRST_BACKUP_POLL_INTERVAL_MS : POLL_INTERVAL_MS;
}

async function fetchBackups(signal: AbortSignal): Promise<Backups> {
  const [{ schedule, problems = [] }, { items }] = await Promise.all([
    call('getBackupSchedule', { signal }),
    call('listBackups', { signal }),
  ]);
  return { schedule: schedule ?? undefined, problems, items };
}

/** Polls the schedules, their problems and all backups. */
export function useBackups(isEnabled = true): PollingResult<Backups> {
  return usePolling<Backups>(isEnabled ? 'backups' : undefined, fetchBackups, (data) =>
    data === undefined ? POLL_INTERVAL_MS : pollIntervalOf(data),
  );
}

/** Returns why the user cannot start a backup job, if there is a reason. */
export function useJobBlocked(schedule: BackupScheduleView | undefined, job: BackupJob): string | undefined {
  const t = useTranslations('backups');
  return (
    useBlocked('cluster.backup') ??
    (schedule === undefined ? t('needsSchedule') : job.isBusy ? t('jobBusy') : undefined)
  );
}
