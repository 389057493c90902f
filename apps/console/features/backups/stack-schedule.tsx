'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Facts, Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';
import { TimingFacts } from './backup-panels.tsx';

const StackScheduleDialog = lazyDialog(
  async () => (await import('./stack-schedule-dialog.tsx')).StackScheduleDialog,
);

interface StackScheduleProps {
  readonly stack: string;
  readonly schedule: BackupScheduleView;
  readonly onChanged: () => void;
}

/** Shows the schedule that applies to a stack: its own, or that of the cluster. */
export function StackSchedulePanel({ stack, schedule, onChanged }: StackScheduleProps) {
  const t = useTranslations('stackBackups');
  const b = useTranslations('backups');
  const c = useTranslations('common');
  const blocked = useBlocked('cluster.backup');
  const [isEditing, setEditing] = useState(false);
  const own = schedule.stacks?.find((each) => each.stack === stack);
  const { volumes } = schedule;
  const coverage = Array.isArray(volumes)
    ? t('coversNamed', { list: volumes.join(', ') })
    : t(volumes === 'all' ? 'coversAll' : 'coversNone');
  const removal = useConfirmation(() => ({
    title: t('unschedule', { stack }),
    text: `${t('unscheduleText')} ${coverage}`,
    command: `swarm backup unschedule --stack ${stack}`,
    act: async () => {
      await call('removeStackBackupSchedule', { params: { stack } });
      onChanged();
    },
  }));
  return (
    <Panel
      title={b('schedule')}
      isSpaced
      actions={
        <>
          <Button blocked={blocked} onClick={() => setEditing(true)}>
            {own === undefined ? b('setSchedule') : b('edit')}
          </Button>
          {own === undefined ? null : (
            <Button tone="ghost" blocked={blocked} onClick={() => removal.open()}>
              {c('remove')}
            </Button>
          )}
        </>
      }
    >
      {own === undefined ? (
        <p className={volumes === undefined ? 'text-warn' : 'text-muted'}>{coverage}</p>
      ) : null}
      {own === undefined && volumes === undefined ? null : (
        <Facts>
          <TimingFacts schedule={own ?? schedule} />
        </Facts>
      )}
      {isEditing ? (
        <StackScheduleDialog
          stack={stack}
          initial={own ?? schedule}
          onSaved={onChanged}
          onClose={() => setEditing(false)}
        />
      ) : null}
      {removal.dialog}
    </Panel>
  );
}
