'use client';

import { useFormatter, useTranslations } from 'use-intl';

import { useStateLabel } from '../../ui/status/state-badge.tsx';
import { backupState, failedParts, type Backup } from './backup-state.ts';

/** Shows what a backup covers, and whether a user requested it. */
export function BackupKind({ backup: { stack, onlyVolumes, isManual } }: { readonly backup: Backup }) {
  const t = useTranslations('backups');
  const scope =
    stack === undefined
      ? t(onlyVolumes === undefined ? 'scopeCluster' : 'volumes')
      : t('scopeStack', { stack });
  return isManual === true ? t('manual', { scope }) : scope;
}

/** Returns a function that lists the errors of a backup, why it is kept, and what retention deleted after it. */
export function useBackupNotes(): (backup: Backup) => readonly string[] {
  const t = useTranslations('backups');
  const listed = (
    key: 'retainedFor' | 'keptForShrunk' | 'skippedVolumes' | 'expired',
    names: readonly string[] = [],
  ) => names.length > 0 && t(key, { list: names.join(', ') });
  return (backup) =>
    [
      backup.error,
      ...failedParts(backup),
      backup.history?.error,
      backup.isUnfinished === true && t('unfinished'),
      backup.drill?.outcome === 'failed' && t('jobs.drill.failed'),
      backup.hasOtherPassphrase === true && t('otherPassphrase'),
      backup.retentionError !== undefined && t('retentionFailed', { error: backup.retentionError }),
      listed('keptForShrunk', backup.keptForShrunk),
      backup.isKeptForVolumes === true &&
        listed(
          'retainedFor',
          backup.volumes?.map(({ name }) => name),
        ),
      listed(
        'skippedVolumes',
        backup.skippedVolumes?.map(({ name, mountedFrom }) => `${name} (${mountedFrom})`),
      ),
      listed('expired', backup.expiredBackups),
    ].filter((note) => typeof note === 'string');
}

/** Returns a function that labels a backup in a select. Without a backup, the leader selects the latest one. */
export function useBackupLabel(): (backup: Backup | undefined) => string {
  const t = useTranslations('backups');
  const format = useFormatter();
  const stateLabel = useStateLabel();
  return (backup) =>
    backup === undefined
      ? t('latest')
      : `${format.dateTime(backup.endedAtMs, { dateStyle: 'medium', timeStyle: 'medium', hourCycle: 'h23' })} · ${stateLabel(backupState(backup))}`;
}
