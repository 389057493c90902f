'use client';

import { useCallback } from 'react';
import { useTranslations } from 'use-intl';

import { isNodeLocal } from '@skep/model/volume-storage';

import { useBackupJob } from '../../api/use-backup-job.ts';
import { routes } from '../../navigation/routes.ts';
import { Button } from '../../ui/controls/button.tsx';
import { ServerText } from '../../ui/controls/problem-scope.tsx';
import { Bytes, DateTime, RelTime } from '../../ui/format/quantity.tsx';
import { EntityLink } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { StateGlyph } from '../../ui/status/state-glyph.tsx';
import { BackupJobStatus } from '../backups/backup-job-status.tsx';
import { useBackups, useJobBlocked } from '../backups/use-backups.ts';
import { useForbidden } from '../session/blocked.ts';
import { isDataMissing, isNodeLost, type VolumeCopy } from './copies.ts';
import { volumeBackup, type VolumeBackup } from './volume-backup.ts';

interface VolumeBackupPanelProps {
  readonly copy: VolumeCopy;
  /** Must be stable. */
  readonly onBackedUp: () => void;
}

/** Shows whether a copy is backed up, and offers to back it up now. */
export function VolumeBackupPanel({ copy, onBackedUp }: VolumeBackupPanelProps) {
  const t = useTranslations('volumes');
  const b = useTranslations('backups');
  const forbidden = useForbidden('cluster.read');
  const { data, error, reload } = useBackups(forbidden === undefined);
  const job = useBackupJob(
    useCallback(() => {
      reload();
      onBackedUp();
    }, [reload, onBackedUp]),
  );
  const blocked = useJobBlocked(data?.schedule, job);
  const { name, placement } = copy;
  const canBackUp =
    placement !== undefined &&
    isNodeLocal(placement) &&
    placement.state !== 'stale' &&
    !isNodeLost(placement) &&
    !isDataMissing(placement);
  return (
    <Panel
      title={t('backup')}
      isSpaced
      actions={
        canBackUp && data !== undefined ? (
          <Button
            blocked={blocked}
            busy={job.isBusy}
            onClick={() => job.start({ type: 'backup', volumes: [name] })}
          >
            {b('backUpNow')}
          </Button>
        ) : null
      }
    >
      <BackupJobStatus job={job} />
      <InlineProblem error={error} />
      {forbidden === undefined ? null : <p className="text-muted">{forbidden}</p>}
      {(data ?? error ?? forbidden) === undefined ? <p className="skeleton h-5 w-56" /> : null}
      {data === undefined ? null : <BackupStatus backup={volumeBackup(copy, data)} />}
    </Panel>
  );
}

function BackupStatus({ backup }: { readonly backup: VolumeBackup }) {
  const t = useTranslations('volumes');
  const toBackups = (
    <EntityLink href={routes.backups()} className="font-normal!">
      {t('toBackups')}
    </EntityLink>
  );
  switch (backup.kind) {
    case 'saved':
      return (
        <div className="space-y-3">
          <p className="flex items-baseline gap-2">
            <StateGlyph glyph="complete" family="ok" />
            <span>
              {t('backedUp')} <RelTime atMs={backup.atMs} />
              {backup.sizeBytes === undefined ? null : (
                <>
                  {', '}
                  <Bytes value={backup.sizeBytes} />
                </>
              )}
            </span>
          </p>
          {toBackups}
        </div>
      );
    case 'failed':
      return (
        <div className="space-y-2">
          <p className="flex items-baseline gap-2">
            <StateGlyph glyph="failed" family="bad" />
            <span>
              {t('backupFailed')} <RelTime atMs={backup.atMs} />
            </span>
          </p>
          <p className="break-words text-muted">
            <ServerText text={backup.error} />
          </p>
          {toBackups}
        </div>
      );
    case 'next':
      return (
        <p>
          {t('inNextBackup')} <DateTime atMs={backup.atMs} /> · {toBackups}
        </p>
      );
    case 'elsewhere':
      return <p>{t('externalStorage', { location: backup.location })}</p>;
    case 'stale':
      return <p>{t('staleBackup')}</p>;
    case 'anonymous':
      return <p>{t('anonymousBackup')}</p>;
    case 'excluded':
    case 'no schedule':
      return (
        <div className="space-y-2">
          <p className="flex items-baseline gap-2">
            <StateGlyph glyph="attention" family="warn" />
            <span>{backup.kind === 'excluded' ? t('excluded') : t('noSchedule')}</span>
          </p>
          {toBackups}
        </div>
      );
  }
}
