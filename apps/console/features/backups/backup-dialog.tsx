'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupJob } from '../../api/use-backup-job.ts';
import { Passphrase } from '../../components/cluster/transfer-fields.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Bytes, DateTime, RelTime } from '../../ui/format/quantity.tsx';
import { Fact, Facts } from '../../ui/layout/panel.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { BackupKind, useBackupNotes } from './backup-notes.tsx';
import { backupState, hasVolumes, type Backup } from './backup-state.ts';
import { DrilledVolumes } from './drill-result.tsx';

interface BackupDialogProps {
  readonly backup: Backup;
  readonly blocked: string | undefined;
  readonly onStart: BackupJob['start'];
  readonly onClose: () => void;
}

/** Shows the details of one backup, and offers to verify or drill it. */
export function BackupDialog({ backup, blocked, onStart, onClose }: BackupDialogProps) {
  const t = useTranslations('backups');
  const c = useTranslations('common');
  const notes = useBackupNotes()(backup);
  const [passphrase, setPassphrase] = useState('');
  const { name, volumes = [], drill, checkedAtMs } = backup;
  const start = (type: 'check' | 'drill') => {
    onStart({ type, name, ...(passphrase === '' ? {} : { passphrase }) });
    onClose();
  };
  return (
    <Dialog
      width="wide"
      title={name}
      description={backup.destination}
      onClose={onClose}
      footer={
        <>
          <Button onClick={onClose}>{c('close')}</Button>
          {backup.rev === undefined ? null : (
            <>
              <Button
                blocked={blocked ?? (hasVolumes(backup) ? undefined : t('nothingToDrill'))}
                onClick={() => start('drill')}
              >
                {t('drill')}
              </Button>
              <Button blocked={blocked} onClick={() => start('check')}>
                {t('check')}
              </Button>
            </>
          )}
        </>
      }
    >
      <div className="space-y-4">
        <Facts>
          <Fact name={t('state')}>
            <StateBadge state={backupState(backup)} />
            {notes.map((note) => (
              <p key={note} className="text-muted">
                {note}
              </p>
            ))}
          </Fact>
          <Fact name={t('kind')}>
            <BackupKind backup={backup} />
            {backup.isManual === true ? <p className="text-muted">{t('manualText')}</p> : null}
          </Fact>
          <Fact name={t('created')}>
            <DateTime atMs={backup.endedAtMs} />
          </Fact>
          <Fact name={t('lastCheck')}>
            {checkedAtMs === undefined ? c('never') : <RelTime atMs={checkedAtMs} />}
          </Fact>
          <Fact name={t('volumes')}>
            {volumes.length === 0
              ? t('volumeChoices.none')
              : volumes.map((volume) => (
                  <p key={`${volume.node}/${volume.name}`}>
                    {volume.name}{' '}
                    <span className="text-muted">
                      ({volume.node}){' '}
                      {volume.sizeBytes === undefined ? null : <Bytes value={volume.sizeBytes} />}
                    </span>
                  </p>
                ))}
          </Fact>
          <Fact name={t('lastDrill')}>
            {drill === undefined ? (
              c('never')
            ) : (
              <>
                <RelTime atMs={drill.atMs} />
                <DrilledVolumes drill={drill} />
              </>
            )}
          </Fact>
        </Facts>
        {backup.hasOtherPassphrase === true ? (
          <Passphrase isEarlier value={passphrase} onChange={setPassphrase} />
        ) : null}
      </div>
    </Dialog>
  );
}
