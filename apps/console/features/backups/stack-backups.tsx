'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupProblem } from '@skep/model';

import { useBackupJob } from '../../api/use-backup-job.ts';
import { useStackOperation } from '../../api/use-stack-operation.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button, LinkButton } from '../../ui/controls/button.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { BackupJobStatus } from './backup-job-status.tsx';
import { BackupProblems } from './backup-problems.tsx';
import { stacksOf } from './backup-state.ts';
import { BackupsTable } from './backups-table.tsx';
import { StackRestoreStatus } from './stack-restore-status.tsx';
import { StackSchedulePanel } from './stack-schedule.tsx';
import { useBackups, useJobBlocked } from './use-backups.ts';

const StackRestoreDialog = lazyDialog(
  async () => (await import('./stack-restore-dialog.tsx')).StackRestoreDialog,
);

interface StackBackupsProps {
  readonly stack: string;
  /** False for a removed stack, and for a copy until its restore completes. */
  readonly exists: boolean;
}

/** The tab of a stack with its backups, its schedule and its latest restore. */
export function StackBackups({ stack, exists }: StackBackupsProps) {
  const t = useTranslations('stackBackups');
  const b = useTranslations('backups');
  const query = useBackups();
  const { schedule, items = [], problems = [] } = query.data ?? {};
  const job = useBackupJob(query.reload);
  const blocked = useJobBlocked(schedule, job);
  const restore = useStackOperation('getStackRestore', stack);
  // An empty name opens the dialog with the latest backup.
  const [restored, setRestored] = useState<string>();
  const backups = items.filter((backup) => backup.stack === stack || stacksOf(backup).includes(stack));
  const hasOwnSchedule = schedule?.stacks?.some((each) => each.stack === stack) === true;
  const isRelevant = (problem: BackupProblem) =>
    problem.stack === stack || (problem.stack === undefined && !hasOwnSchedule);
  return (
    <div className="space-y-4 py-4">
      <div className="space-y-4 px-4 empty:hidden sm:px-6">
        <StackRestoreStatus restore={restore} />
        <BackupProblems problems={problems.filter(isRelevant)} />
        <BackupJobStatus job={job} />
      </div>
      <QueryFrame
        query={query}
        errorTitle={b('failed')}
        rows={4}
        isEmpty={schedule === undefined}
        empty={
          <Empty
            title={b('empty')}
            action={<LinkButton href={routes.backups()}>{b('setSchedule')}</LinkButton>}
          >
            {b('needsSchedule')}
          </Empty>
        }
      >
        <div className="grid gap-4 px-4 sm:px-6 lg:grid-cols-2">
          <Panel title={t('title')} isSpaced>
            <p className="text-muted">{t('text')}</p>
            <div className="flex flex-wrap gap-2">
              <Button
                tone="primary"
                blocked={exists ? blocked : t('absent')}
                busy={job.activeType === 'backup'}
                onClick={() => job.start({ type: 'backup', stack })}
              >
                {b('backUpNow')}
              </Button>
              <Button blocked={backups.length === 0 ? t('empty') : blocked} onClick={() => setRestored('')}>
                {t('restore')}
              </Button>
            </div>
          </Panel>
          {schedule === undefined ? null : (
            <StackSchedulePanel stack={stack} schedule={schedule} onChanged={query.reload} />
          )}
        </div>
        {backups.length === 0 ? (
          <p className="px-4 text-muted sm:px-6">{t('empty')}</p>
        ) : (
          <BackupsTable
            backups={backups}
            blocked={blocked}
            job={job}
            onDeleted={query.reload}
            onRestore={setRestored}
          />
        )}
      </QueryFrame>
      {restored === undefined ? null : (
        <StackRestoreDialog
          stack={stack}
          backups={backups}
          initialBackup={restored}
          onClose={() => {
            setRestored(undefined);
            restore.reload();
          }}
        />
      )}
    </div>
  );
}
