'use client';

import { Archive, CalendarClock, ShieldCheck } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useBackupJob, type BackupJob } from '../../api/use-backup-job.ts';
import { usePolling } from '../../api/use-polling.ts';
import { useNodeOf } from '../../live/live.tsx';
import { nodeName } from '../../live/rows.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Bytes, RelTime } from '../../ui/format/quantity.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { DataTable, type Column } from '../../ui/table/data-table.tsx';
import { useBlocked } from '../session/blocked.ts';
import { BackupJobStatus, IncompleteBanner } from './backup-job-status.tsx';
import { LatestBackupPanel, SchedulePanel } from './backup-panels.tsx';
import { backupState, bytesOf, failedParts, isValid, type Backup } from './backup-state.ts';

const RemoveBackup = lazyDialog(async () => (await import('./remove-backup.tsx')).RemoveBackup);
const ScheduleDialog = lazyDialog(async () => (await import('./schedule-dialog.tsx')).ScheduleDialog);

interface Backups {
  readonly schedule: BackupScheduleView | null;
  readonly items: readonly Backup[];
}

const POLL_INTERVAL_MS = 15_000;
/** Poll interval while a user waits for the first backup of a new schedule, which starts immediately. */
const FIRST_BACKUP_POLL_INTERVAL_MS = 1_500;

function pollIntervalOf(backups: Backups | undefined): number {
  const setAtMs = backups?.schedule?.setAtMs;
  const isFirstAwaited =
    setAtMs !== undefined && backups?.items.every(({ endedAtMs }) => endedAtMs < setAtMs) === true;
  return isFirstAwaited ? FIRST_BACKUP_POLL_INTERVAL_MS : POLL_INTERVAL_MS;
}

async function fetchBackups(signal: AbortSignal): Promise<Backups> {
  const [{ schedule }, { items }] = await Promise.all([
    call('getBackupSchedule', { signal }),
    call('listBackups', { signal }),
  ]);
  return { schedule, items };
}

/** Page that shows the backup schedule and the status of each backup. */
export function BackupsScreen() {
  const t = useTranslations('backups');
  const blocked = useBlocked('cluster.backup');
  const { data, error, reload } = usePolling('backups', fetchBackups, pollIntervalOf);
  const [isEditing, setEditing] = useState(false);
  const [deleted, setDeleted] = useState<string>();
  const job = useBackupJob(reload);
  const check = (name: string) => job.start({ type: 'check', name });
  const schedule = data?.schedule ?? undefined;
  const items = data?.items ?? [];
  const newest = items.find(isValid);
  const jobBlocked =
    blocked ?? (schedule === undefined ? t('needsSchedule') : job.isBusy ? t('jobBusy') : undefined);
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
            <BackupAlert newest={items[0]} job={job} />
            <BackupJobStatus job={job} />
          </div>
          <div className="grid gap-4 px-4 sm:px-6 lg:grid-cols-2">
            <SchedulePanel
              schedule={schedule}
              blocked={blocked}
              onChange={() => setEditing(true)}
              onDisable={() => unscheduling.open()}
            />
            <LatestBackupPanel
              backup={newest}
              blocked={jobBlocked}
              isBusy={job.activeType === 'check'}
              onCheck={check}
            />
          </div>
          <BackupsTable backups={items} blocked={jobBlocked} onCheck={check} onDelete={setDeleted} />
        </div>
      </QueryFrame>
      {isEditing ? (
        <ScheduleDialog
          schedule={schedule}
          onClose={() => setEditing(false)}
          onSaved={() => {
            setEditing(false);
            reload();
          }}
        />
      ) : null}
      {deleted === undefined ? null : (
        <RemoveBackup name={deleted} onClose={() => setDeleted(undefined)} onDone={reload} />
      )}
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

/** Shown while the newest backup is failed, damaged or incomplete. */
function BackupAlert({ newest, job }: { readonly newest: Backup | undefined; readonly job: BackupJob }) {
  const t = useTranslations('backups');
  // The job status already shows this error.
  if (newest === undefined || newest.name === job.job?.backup?.name) {
    return null;
  }
  if (isValid(newest)) {
    return failedParts(newest).length === 0 ? null : <IncompleteBanner backup={newest} />;
  }
  return (
    <Banner tone="bad" role="alert">
      <p className="font-semibold">
        {newest.rev === undefined ? t('lastFailed', { count: newest.failures ?? 1 }) : t('lastDamaged')}
      </p>
      <p className="break-words text-muted">{newest.error}</p>
    </Banner>
  );
}

interface BackupsTableProps {
  readonly backups: readonly Backup[];
  readonly blocked: string | undefined;
  readonly onCheck: (name: string) => void;
  readonly onDelete: (name: string) => void;
}

function BackupsTable({ backups, blocked, onCheck, onDelete }: BackupsTableProps) {
  const t = useTranslations('backups');
  const columns = useColumns();
  const rowActions = (backup: Backup) =>
    backup.rev === undefined ? null : (
      <>
        <IconButton
          label={t('checkOf', { name: backup.name })}
          blocked={blocked}
          onClick={() => onCheck(backup.name)}
        >
          <ShieldCheck size={14} />
        </IconButton>
        <RemoveButton
          label={t('deleteOf', { name: backup.name })}
          blocked={blocked}
          onClick={() => onDelete(backup.name)}
        />
      </>
    );
  const noteOf = (backup: Backup) => {
    const volumeNames = (backup.volumes ?? []).map(({ node, name }) => `${node}/${name}`).join(', ');
    const skipped = (backup.skippedVolumes ?? []).map(({ name, mountedFrom }) => `${name} (${mountedFrom})`);
    const notes = skipped.length === 0 ? [] : [t('skippedVolumes', { list: skipped.join(', ') })];
    return (
      backup.error ??
      (backup.isKeptForVolumes === true
        ? t('retainedFor', { list: volumeNames })
        : [...failedParts(backup), ...notes].join('; '))
    );
  };
  return backups.length === 0 ? (
    <p className="px-4 text-muted sm:px-6">{t('firstPending')}</p>
  ) : (
    <DataTable
      label={t('title')}
      columns={columns}
      rows={backups}
      rowKey={({ id }) => id}
      note={(backup) =>
        noteOf(backup) === '' ? null : <span className="block truncate text-muted">└ {noteOf(backup)}</span>
      }
      actions={rowActions}
      card={(backup) => (
        <div className="flex items-center gap-2">
          <div className="min-w-0 flex-1 space-y-0.5">
            <p className="flex items-baseline justify-between gap-3">
              <StateBadge state={backupState(backup)} />
              <span className="text-xs text-muted">
                <RelTime atMs={backup.endedAtMs} />
              </span>
            </p>
            <p className="mono text-xs break-all text-muted">{backup.name}</p>
            <p className="text-xs break-words empty:hidden">{noteOf(backup)}</p>
          </div>
          {rowActions(backup)}
        </div>
      )}
    />
  );
}

function useColumns(): readonly Column<Backup>[] {
  const t = useTranslations('backups');
  const nodeOf = useNodeOf();
  return useMemo(
    () => [
      {
        key: 'state',
        header: t('state'),
        width: '170px',
        cell: (backup) => <StateBadge state={backupState(backup)} />,
        sort: (backup) => backupState(backup).label,
      },
      {
        key: 'made',
        header: t('created'),
        width: '110px',
        cell: ({ endedAtMs }) => <RelTime atMs={endedAtMs} />,
        sort: ({ endedAtMs }) => endedAtMs,
      },
      {
        key: 'name',
        header: t('name'),
        // Truncated at the start, because names differ only in the timestamp at the end.
        cell: ({ name }) => (
          <code title={name} dir="rtl" className="block truncate text-left">
            <bdi>{name}</bdi>
          </code>
        ),
        sort: ({ name }) => name,
      },
      ...(['sizeBytes', 'uploadedBytes'] as const).map((kind): Column<Backup> => ({
        key: kind === 'sizeBytes' ? 'size' : 'uploaded',
        header: t(kind === 'sizeBytes' ? 'size' : 'uploaded'),
        width: '100px',
        align: 'end',
        cell: (backup) => {
          const bytes = bytesOf(backup, kind);
          return bytes === undefined ? null : <Bytes value={bytes} />;
        },
        sort: (backup) => bytesOf(backup, kind) ?? 0,
      })),
      {
        key: 'place',
        header: t('destination'),
        width: '220px',
        hideBelow: 'xl',
        cell: ({ destination }) => <code className="text-muted">{destination}</code>,
        sort: ({ destination }) => destination,
      },
      {
        key: 'manager',
        header: t('manager'),
        width: '120px',
        hideBelow: '2xl',
        cell: ({ nodeId }) => {
          const node = nodeOf(nodeId);
          return node === undefined ? nodeId.slice(0, 12) : nodeName(node);
        },
      },
      {
        key: 'checked',
        header: t('lastCheck'),
        width: '120px',
        hideBelow: 'md',
        cell: ({ checkedAtMs }) => (
          <span className="text-muted">
            {checkedAtMs === undefined ? '–' : <RelTime atMs={checkedAtMs} />}
          </span>
        ),
        sort: ({ checkedAtMs = 0 }) => checkedAtMs,
      },
    ],
    [t, nodeOf],
  );
}
