'use client';

import { useTranslations } from 'use-intl';

import type { RebalanceSettings } from '@skep/model/rebalance';

import { call } from '../../../api/call.ts';
import { Checkbox, TextField } from '../../../ui/controls/field.tsx';
import { useForm } from '../../../ui/controls/use-form.ts';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';

const FIELDS = [
  { name: 'maxConcurrent', min: 1, max: 50 },
  { name: 'maxPerHour', min: 1, max: 1000 },
  { name: 'stableSeconds', min: 0, max: 86_400 },
] as const;

interface SettingsDialogProps {
  readonly settings: RebalanceSettings;
  readonly onClose: () => void;
}

/** Dialog for the automatic mode and its budget. */
export function SettingsDialog({ settings, onClose }: SettingsDialogProps) {
  const t = useTranslations('rebalance');
  const { form, field, check } = useForm({
    isAutomatic: settings.isAutomatic,
    maxConcurrent: String(settings.maxConcurrent),
    maxPerHour: String(settings.maxPerHour),
    stableSeconds: String(Math.round(settings.stableMs / 1000)),
  });
  const errors = FIELDS.map(({ name, min, max }) =>
    /^\d+$/.test(form[name]) && Number(form[name]) >= min && Number(form[name]) <= max
      ? undefined
      : t('range', { min, max }),
  );
  const action = async () => {
    const budget = { maxConcurrent: Number(form.maxConcurrent), maxPerHour: Number(form.maxPerHour) };
    await call('patchRebalanceSettings', {
      body: { isAutomatic: form.isAutomatic, ...budget, stableMs: Number(form.stableSeconds) * 1000 },
    });
  };
  return (
    <ActionDialog
      isForm
      title={t('settingsTitle')}
      confirm={t('save')}
      blocked={errors.find((error) => error !== undefined)}
      command={`swarm rebalance --auto ${form.isAutomatic ? 'on' : 'off'} --max-concurrent ${form.maxConcurrent} --max-per-hour ${form.maxPerHour} --stable-for ${form.stableSeconds}s`}
      action={action}
      onClose={onClose}
    >
      <Checkbox label={t('automatic')} hint={t('automaticHint')} {...check('isAutomatic')} />
      {FIELDS.map(({ name }, index) => (
        <TextField
          key={name}
          label={t(name)}
          error={errors[index]}
          mono
          className="max-w-40"
          {...field(name)}
        />
      ))}
    </ActionDialog>
  );
}
