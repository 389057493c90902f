'use client';

import { FlaskConical, ShieldCheck } from 'lucide-react';
import { useFormatter, useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';
import { formatBackupDestination } from '@skep/model/backup-origin';

import type { BackupJob } from '../../api/use-backup-job.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CopyField } from '../../ui/controls/copy.tsx';
import { RelTime, useDuration } from '../../ui/format/quantity.tsx';
import { Fact, Facts, Panel } from '../../ui/layout/panel.tsx';
import { contentsOf, hasVolumes, type Backup, type StackSchedule } from './backup-state.ts';
import { DrillResult } from './drill-result.tsx';
import { restoreCommand } from './restore-command.ts';
import { RETENTION_RULES } from './schedule-form.ts';

interface SchedulePanelProps {
  readonly schedule: BackupScheduleView | undefined;
  readonly blocked: string | undefined;
  readonly onChange: () => void;
  readonly onDisable: () => void;
}

export function SchedulePanel({ schedule, blocked, onChange, onDisable }: SchedulePanelProps) {
  const t = useTranslations('backups');
  if (schedule === undefined) {
    return (
      <Panel title={t('schedule')}>
        <p className="text-muted">{t('off')}</p>
      </Panel>
    );
  }
  return (
    <Panel
      title={t('schedule')}
      actions={
        <>
          <Button blocked={blocked} onClick={onChange}>
            {t('edit')}
          </Button>
          <Button tone="ghost" blocked={blocked} onClick={onDisable}>
            {t('disable')}
          </Button>
        </>
      }
    >
      <ScheduleFacts schedule={schedule} />
    </Panel>
  );
}

function ScheduleFacts({ schedule }: { readonly schedule: BackupScheduleView }) {
  const t = useTranslations('backups');
  const duration = useDuration();
  const { destination, volumes = 'none', images, drillIntervalMs } = schedule;
  return (
    <Facts>
      <Fact name={t('destination')}>
        <Destination destination={destination} />
      </Fact>
      <TimingFacts schedule={schedule} />
      <Fact name={t('drills')}>
        {drillIntervalMs === undefined
          ? t('noDrills')
          : t('drillInterval', { time: duration(drillIntervalMs) })}
      </Fact>
      <Fact name={t('volumes')}>
        {Array.isArray(volumes) ? volumes.join(', ') : t(`volumeChoices.${volumes}`)}
      </Fact>
      <Fact name={t('images')}>{images === true ? t('imagesIncluded') : t('volumeChoices.none')}</Fact>
    </Facts>
  );
}

export function TimingFacts({ schedule }: { readonly schedule: BackupScheduleView | StackSchedule }) {
  const t = useTranslations('backups');
  const format = useFormatter();
  const duration = useDuration();
  const { frequency, retention, nextAtMs, lastDrill } = schedule;
  const retentionRules = RETENTION_RULES.flatMap((rule) => {
    const count = retention[rule];
    return count === undefined ? [] : [t(`retained.${rule}`, { count })];
  });
  return (
    <>
      <Fact name={t('frequency')}>
        {frequency.type === 'daily'
          ? t('everyDay', { at: frequency.at, zone: frequency.timeZone })
          : t('every', { time: duration(frequency.intervalMs) })}
      </Fact>
      {nextAtMs === undefined ? null : (
        <Fact name={t('next')}>
          <NextTime atMs={nextAtMs} />
        </Fact>
      )}
      <Fact name={t('retention')}>{format.list(retentionRules)}</Fact>
      {lastDrill === undefined ? null : (
        <Fact name={t('lastDrill')}>
          <DrillResult drill={lastDrill} />
        </Fact>
      )}
    </>
  );
}

export function Destination({ destination }: Pick<BackupScheduleView, 'destination'>) {
  return (
    <>
      <code className="break-all">{formatBackupDestination(destination)}</code>
      {destination.type === 'folder' ? null : (
        <span className="block text-xs break-all text-muted">{destination.endpoint}</span>
      )}
    </>
  );
}

/** Shows the time of the next backup with its time zone, because the schedule's zone can differ from the browser's. */
function NextTime({ atMs }: { readonly atMs: number }) {
  const format = useFormatter();
  return (
    <time dateTime={new Date(atMs).toISOString()} className="figures">
      {format.dateTime(atMs, {
        year: 'numeric',
        month: 'short',
        day: 'numeric',
        hour: '2-digit',
        minute: '2-digit',
        hourCycle: 'h23',
        timeZoneName: 'short',
      })}
    </time>
  );
}

interface LatestBackupPanelProps {
  /** The newest valid backup. */
  readonly backup: Backup | undefined;
  readonly schedule: BackupScheduleView | undefined;
  readonly blocked: string | undefined;
  readonly job: BackupJob;
}

/** Panel that shows the contents of the newest valid backup and offers to verify it. */
export function LatestBackupPanel({ backup, schedule, blocked, job }: LatestBackupPanelProps) {
  const t = useTranslations('backups');
  const format = useFormatter();
  if (backup === undefined) {
    return (
      <Panel title={t('newest')}>
        <p className="text-muted">{t('noValidBackup')}</p>
      </Panel>
    );
  }
  const isBusy = job.activeType === 'check';
  const list = contentsOf(backup).map(({ kind, count }) => t(`contents.${kind}`, { count }));
  return (
    <Panel
      title={t('newest')}
      isSpaced
      actions={
        <>
          <Button
            icon={<FlaskConical size={14} strokeWidth={1.75} />}
            blocked={blocked ?? (hasVolumes(backup) ? undefined : t('nothingToDrill'))}
            busy={job.activeType === 'drill'}
            onClick={() => job.start({ type: 'drill', name: backup.name })}
          >
            {t('drill')}
          </Button>
          <Button
            icon={<ShieldCheck size={14} strokeWidth={1.75} />}
            blocked={blocked}
            busy={isBusy}
            onClick={() => job.start({ type: 'check', name: backup.name })}
          >
            {isBusy ? t('checking') : t('check')}
          </Button>
        </>
      }
    >
      <Facts>
        <Fact name={t('created')}>
          <RelTime atMs={backup.endedAtMs} />
        </Fact>
        <Fact name={t('contentsLabel')}>{list.length === 0 ? '–' : format.list(list)}</Fact>
        <Fact name={t('lastCheck')}>
          {backup.checkedAtMs === undefined ? '–' : <RelTime atMs={backup.checkedAtMs} />}
        </Fact>
        {backup.drill === undefined ? null : (
          <Fact name={t('lastDrill')}>
            <DrillResult drill={backup.drill} />
          </Fact>
        )}
      </Facts>
      <CopyField hasVisibleLabel label={t('restore')} text={restoreCommand(backup, schedule)} />
    </Panel>
  );
}
