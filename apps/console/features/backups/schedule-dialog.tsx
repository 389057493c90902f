'use client';

import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { useForm } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { useDuration } from '../../ui/format/quantity.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { ContentFields, DestinationFields, RetentionFields, TimingFields } from './schedule-fields.tsx';
import { bodyOf, firstMissingField, formOf } from './schedule-form.ts';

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
  const state = useForm(() => formOf(schedule, Intl.DateTimeFormat().resolvedOptions().timeZone));
  const { form, field } = state;
  const action = useMutation(async () => {
    await call('putBackupSchedule', { body: bodyOf(form, schedule) });
    onSaved();
    onClose();
  });
  const missing = firstMissingField(form, schedule !== undefined);
  return (
    <ActionDialog
      width="wide"
      onClose={onClose}
      title={schedule === undefined ? t('setSchedule') : t('editSchedule')}
      description={t('scheduleText')}
      confirm={action.isBusy ? t('testing') : t('save')}
      blocked={missing === undefined ? undefined : t(`missing.${missing}`)}
      isForm
      action={action}
    >
      <DestinationFields {...state} hasKey={schedule?.destination.type === 's3'} />
      <TimingFields {...state} />
      <ContentFields {...state} />
      <RetentionFields {...state} />
      <SelectField
        label={t('drills')}
        hint={t('drillsHint')}
        {...field('drillIntervalMs')}
        values={[...new Set([...DRILL_INTERVALS_MS, schedule?.drillIntervalMs ?? 0])]}
        name={(ms) => (ms === 0 ? t('noDrills') : t('drillInterval', { time: duration(ms) }))}
      />
      <TextField
        label={t('passphrase')}
        hint={schedule === undefined ? t('passphraseHint') : t('passphraseUnchangedHint')}
        type="password"
        autoComplete="new-password"
        {...field('passphrase')}
      />
      {schedule === undefined || form.passphrase === '' ? null : (
        <Banner tone="warn" role="status">
          {t('passphraseChange')}
        </Banner>
      )}
    </ActionDialog>
  );
}
