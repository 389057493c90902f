'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { RetentionFields, TimingFields } from './schedule-fields.tsx';
import { formOf, missingTimingField, timingOf, type ScheduleForm } from './schedule-form.ts';

interface StackScheduleDialogProps {
  readonly stack: string;
  readonly initial: Pick<BackupScheduleView, 'frequency' | 'retention'>;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

export function StackScheduleDialog({ stack, initial, onSaved, onClose }: StackScheduleDialogProps) {
  const t = useTranslations('stackBackups');
  const b = useTranslations('backups');
  const [form, setForm] = useState(() => formOf(initial, Intl.DateTimeFormat().resolvedOptions().timeZone));
  const change = (part: Partial<ScheduleForm>) => setForm((old) => ({ ...old, ...part }));
  const action = useMutation(async () => {
    await call('putStackBackupSchedule', { params: { stack }, body: timingOf(form) });
    onSaved();
    onClose();
  });
  const missing = missingTimingField(form);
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
      <TimingFields form={form} change={change} />
      <RetentionFields form={form} change={change} />
    </ActionDialog>
  );
}
