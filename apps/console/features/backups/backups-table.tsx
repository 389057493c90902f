'use client';

import { ArchiveRestore, ShieldCheck } from 'lucide-react';
import { useMemo, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupJob } from '../../api/use-backup-job.ts';
import { useNodeOf } from '../../live/live.tsx';
import { nodeName } from '../../live/rows.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { IconButton, RemoveButton } from '../../ui/controls/button.tsx';
import { Bytes, RelTime } from '../../ui/format/quantity.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { BackupKind, useBackupNotes } from './backup-notes.tsx';
import { backupState, bytesOf, type Backup } from './backup-state.ts';

const RemoveBackup = lazyDialog(async () => (await import('./remove-backup.tsx')).RemoveBackup);
const BackupDialog = lazyDialog(async () => (await import('./backup-dialog.tsx')).BackupDialog);

/** The record of a stored backup gets a new ID with each change, for example after a check. */
const keyOf = ({ id, rev, destination, name }: Backup): string =>
  rev === undefined ? id : `${destination}\n${name}`;

interface BackupsTableProps {
  readonly backups: readonly Backup[];
  readonly blocked: string | undefined;
  readonly job: BackupJob;
  readonly onDeleted: () => void;
  readonly onRestore?: (name: string) => void;
}

export function BackupsTable({ backups, blocked, job, onDeleted, onRestore }: BackupsTableProps) {
  const t = useTranslations('backups');
  const notesOf = useBackupNotes();
  const [deleted, setDeleted] = useState<string>();
  const [openKey, setOpenKey] = useState<string>();
  const opened = backups.find((backup) => keyOf(backup) === openKey);
  const columns = useColumns(setOpenKey);
  const rowActions = (backup: Backup) =>
    backup.rev === undefined ? null : (
      <>
        {onRestore === undefined ? null : (
          <IconButton
            label={t('restoreOf', { name: backup.name })}
            blocked={blocked}
            onClick={() => onRestore(backup.name)}
          >
            <ArchiveRestore size={14} />
          </IconButton>
        )}
        <IconButton
          label={t('checkOf', { name: backup.name })}
          blocked={blocked}
          onClick={() =>
            backup.hasOtherPassphrase === true
              ? setOpenKey(keyOf(backup))
              : job.start({ type: 'check', name: backup.name })
          }
        >
          <ShieldCheck size={14} />
        </IconButton>
        <RemoveButton
          label={t('deleteOf', { name: backup.name })}
          blocked={blocked}
          onClick={() => setDeleted(backup.name)}
        />
      </>
    );
  const noteOf = (backup: Backup) => notesOf(backup).join(' · ');
  return (
    <>
      <DataTable
        label={t('title')}
        columns={columns}
        rows={backups}
        rowKey={keyOf}
        note={(backup) =>
          noteOf(backup) === '' ? null : <span className="block truncate text-muted">└ {noteOf(backup)}</span>
        }
        actions={rowActions}
        card={(backup) => (
          <RowCard actions={rowActions(backup)}>
            <p className="flex items-baseline justify-between gap-3">
              <StateBadge state={backupState(backup)} />
              <span className="text-xs text-muted">
                <RelTime atMs={backup.endedAtMs} />
              </span>
            </p>
            <button
              type="button"
              className="mono min-h-6 text-left text-xs link break-all text-muted"
              onClick={() => setOpenKey(keyOf(backup))}
            >
              {backup.name}
            </button>
            <p className="text-xs break-words">
              <BackupKind backup={backup} /> · {backup.destination}
            </p>
            <p className="text-xs break-words empty:hidden">{noteOf(backup)}</p>
          </RowCard>
        )}
      />
      {deleted === undefined ? null : (
        <RemoveBackup name={deleted} onClose={() => setDeleted(undefined)} onDone={onDeleted} />
      )}
      {opened === undefined ? null : (
        <BackupDialog
          backup={opened}
          blocked={blocked}
          onStart={job.start}
          onClose={() => setOpenKey(undefined)}
        />
      )}
    </>
  );
}

function useColumns(onOpen: (key: string) => void): readonly Column<Backup>[] {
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
        cell: (backup) => (
          <button
            type="button"
            title={backup.name}
            dir="rtl"
            className="mono block min-h-6 w-full truncate link text-left"
            onClick={() => onOpen(keyOf(backup))}
          >
            <bdi>{backup.name}</bdi>
          </button>
        ),
        sort: ({ name }) => name,
      },
      {
        key: 'scope',
        header: t('kind'),
        width: '190px',
        hideBelow: 'lg',
        cell: (backup) => <BackupKind backup={backup} />,
        sort: ({ stack = '' }) => stack,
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
        width: '170px',
        hideBelow: 'xl',
        cell: ({ destination }) => (
          <code title={destination} dir="rtl" className="block truncate text-left text-muted">
            <bdi dir="ltr">{destination}</bdi>
          </code>
        ),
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
        hideBelow: '2xl',
        cell: ({ checkedAtMs }) => (
          <span className="text-muted">
            {checkedAtMs === undefined ? '–' : <RelTime atMs={checkedAtMs} />}
          </span>
        ),
        sort: ({ checkedAtMs = 0 }) => checkedAtMs,
      },
    ],
    [t, nodeOf, onOpen],
  );
}
