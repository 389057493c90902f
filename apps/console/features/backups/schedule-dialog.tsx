'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { Form } from '../../ui/controls/form.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { ConfirmDialog } from '../../ui/dialogs/action-dialog.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { ContentFields, DestinationFields, RetentionFields, TimingFields } from './schedule-fields.tsx';
import { bodyOf, firstMissingField, formOf, type ScheduleForm } from './schedule-form.ts';

interface ScheduleDialogProps {
  readonly schedule: BackupScheduleView | undefined;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

const DRILL_INTERVALS_MS = [0, 1, 7, 30].map((days) => days * 86_400_000);

/** Dialog that edits the backup schedule: destination, frequency, contents, retention and passphrase. */
export function ScheduleDialog({ schedule, onClose, onSaved }: ScheduleDialogProps) {
  const t = useTranslations('backups');
  const duration = useDuration();
  const [form, setForm] = useState(() => formOf(schedule, Intl.DateTimeFormat().resolvedOptions().timeZone));
  const change = (part: Partial<ScheduleForm>) => {
    setForm((old) => ({ ...old, ...part }));
  };
  const action = useMutation(async () => {
    await call('putBackupSchedule', { body: bodyOf(form, schedule) });
    onSaved();
  });
  const missing = firstMissingField(form, schedule !== undefined);
  return (
    <ConfirmDialog
      width="wide"
      onClose={onClose}
      title={schedule === undefined ? t('setSchedule') : t('editSchedule')}
      description={t('scheduleText')}
      confirm={action.isBusy ? t('testing') : t('save')}
      blocked={missing === undefined ? undefined : t(`missing.${missing}`)}
      busy={action.isBusy}
      onConfirm={{ form: 'schedule' }}
    >
      <Form
        id="schedule"
        className="space-y-6"
        canSubmit={missing === undefined}
        onSubmit={() => void action.run()}
      >
        <DestinationFields form={form} change={change} hasKey={schedule?.destination.type === 's3'} />
        <TimingFields form={form} change={change} />
        <ContentFields form={form} change={change} />
        <RetentionFields form={form} change={change} />
        <SelectField
          label={t('drills')}
          hint={t('drillsHint')}
          value={form.drillIntervalMs}
          values={[...new Set([...DRILL_INTERVALS_MS, schedule?.drillIntervalMs ?? 0])]}
          name={(ms) => (ms === 0 ? t('noDrills') : t('drillInterval', { time: duration(ms) }))}
          onChange={(drillIntervalMs) => change({ drillIntervalMs })}
        />
        <TextField
          label={t('passphrase')}
          hint={schedule === undefined ? t('passphraseHint') : t('passphraseUnchangedHint')}
          type="password"
          autoComplete="new-password"
          value={form.passphrase}
          onChange={(text) => change({ passphrase: text })}
        />
        {schedule === undefined || form.passphrase === '' ? null : (
          <Banner tone="warn" role="status">
            {t('passphraseChange')}
          </Banner>
        )}
        <InlineProblem error={action.error} />
      </Form>
    </ConfirmDialog>
  );
}
