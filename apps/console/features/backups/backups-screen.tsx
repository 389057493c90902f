'use client';

import { Archive, CalendarClock } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useBackupJob } from '../../api/use-backup-job.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { useBlocked } from '../session/blocked.ts';
import { BackupJobStatus } from './backup-job-status.tsx';
import { LatestBackupPanel, SchedulePanel } from './backup-panels.tsx';
import { BackupProblems } from './backup-problems.tsx';
import { isGood } from './backup-state.ts';
import { BackupsTable } from './backups-table.tsx';
import { SecondaryPanel } from './secondary-panel.tsx';
import { StacksPanel } from './stacks-panel.tsx';
import { useBackups, useJobBlocked } from './use-backups.ts';

const ScheduleDialog = lazyDialog(async () => (await import('./schedule-dialog.tsx')).ScheduleDialog);

/** Page that shows the backup schedule and the status of each backup. */
export function BackupsScreen() {
  const t = useTranslations('backups');
  const blocked = useBlocked('cluster.backup');
  const { data, error, reload } = useBackups();
  const [isEditing, setEditing] = useState(false);
  const job = useBackupJob(reload);
  const { schedule, items = [], problems = [] } = data ?? {};
  const newest = items.find(
    (backup) =>
      isGood(backup) &&
      backup.stack === undefined &&
      backup.onlyVolumes === undefined &&
      backup.isKeptForVolumes !== true,
  );
  const jobBlocked = useJobBlocked(schedule, job);
  const unscheduling = useConfirmation(() => ({
    title: t('disableTitle'),
    text: t('disableText'),
    confirm: t('disable'),
    command: 'swarm backup unschedule',
    act: async () => {
      await call('removeBackupSchedule');
      reload();
    },
  }));
  return (
    <Page
      title={t('title')}
      actions={
        data === undefined ? null : (
          <PrimaryAction
            hasSchedule={schedule !== undefined}
            blocked={schedule === undefined ? blocked : jobBlocked}
            isBusy={job.activeType === 'backup'}
            onSet={() => setEditing(true)}
            onBackup={() => job.start({ type: 'backup' })}
          />
        )
      }
    >
      <QueryFrame
        query={{ data, error, reload }}
        errorTitle={t('failed')}
        rows={4}
        isEmpty={schedule === undefined && items.length === 0}
        empty={
          <Empty title={t('empty')} command="swarm backup schedule --at 03:30 --directory /mnt/backups">
            {t('emptyText')}
          </Empty>
        }
      >
        <div className="space-y-4 pb-4">
          <div className="space-y-4 px-4 empty:hidden sm:px-6">
            <BackupProblems problems={problems} />
            <BackupJobStatus job={job} />
          </div>
          <div className="grid gap-4 px-4 sm:px-6 lg:grid-cols-2">
            <SchedulePanel
              schedule={schedule}
              blocked={blocked}
              onChange={() => setEditing(true)}
              onDisable={() => unscheduling.open()}
            />
            <LatestBackupPanel backup={newest} schedule={schedule} blocked={jobBlocked} job={job} />
            {schedule === undefined ? null : (
              <>
                <SecondaryPanel destination={schedule.secondaryDestination} onChanged={reload} />
                <StacksPanel schedule={schedule} backups={items} />
              </>
            )}
          </div>
          {items.length === 0 ? (
            <p className="px-4 text-muted sm:px-6">{t('firstPending')}</p>
          ) : (
            <BackupsTable backups={items} blocked={jobBlocked} job={job} onDeleted={reload} />
          )}
        </div>
      </QueryFrame>
      {isEditing ? (
        <ScheduleDialog schedule={schedule} onClose={() => setEditing(false)} onSaved={reload} />
      ) : null}
      {unscheduling.dialog}
    </Page>
  );
}

interface PrimaryActionProps {
  readonly hasSchedule: boolean;
  readonly blocked: string | undefined;
  readonly isBusy: boolean;
  readonly onSet: () => void;
  readonly onBackup: () => void;
}

/** Starts a backup, or opens the schedule dialog if no schedule defines a destination yet. */
function PrimaryAction({ hasSchedule, blocked, isBusy, onSet, onBackup }: PrimaryActionProps) {
  const t = useTranslations('backups');
  const Icon = hasSchedule ? Archive : CalendarClock;
  return (
    <Button
      tone="primary"
      icon={<Icon size={16} strokeWidth={1.75} />}
      blocked={blocked}
      busy={isBusy}
      onClick={hasSchedule ? onBackup : onSet}
    >
      {isBusy ? t('backingUp') : t(hasSchedule ? 'backUpNow' : 'setSchedule')}
    </Button>
  );
}
