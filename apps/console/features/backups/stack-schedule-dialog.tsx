'use client';

import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useForm } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { RetentionFields, TimingFields } from './schedule-fields.tsx';
import { formOf, missingTimingField, timingOf } from './schedule-form.ts';

interface StackScheduleDialogProps {
  readonly stack: string;
  readonly initial: Pick<BackupScheduleView, 'frequency' | 'retention'>;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

export function StackScheduleDialog({ stack, initial, onSaved, onClose }: StackScheduleDialogProps) {
  const t = useTranslations('stackBackups');
  const b = useTranslations('backups');
  const state = useForm(() => formOf(initial, Intl.DateTimeFormat().resolvedOptions().timeZone));
  const action = async () => {
    await call('putStackBackupSchedule', { params: { stack }, body: timingOf(state.form) });
    onSaved();
  };
  const missing = missingTimingField(state.form);
  return (
    <ActionDialog
      isForm
      width="wide"
      title={t('scheduleTitle', { stack })}
      description={t('scheduleText')}
      confirm={b('save')}
      blocked={missing === undefined ? undefined : b(`missing.${missing}`)}
      action={action}
      onClose={onClose}
    >
      <TimingFields {...state} />
      <RetentionFields {...state} />
    </ActionDialog>
  );
}
