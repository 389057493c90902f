'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { RebalanceSettings } from '@skep/model/rebalance';

import { call } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { Checkbox, TextField } from '../../../ui/controls/field.tsx';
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
  const [isAutomatic, setAutomatic] = useState(settings.isAutomatic);
  const [form, setForm] = useState({
    maxConcurrent: String(settings.maxConcurrent),
    maxPerHour: String(settings.maxPerHour),
    stableSeconds: String(Math.round(settings.stableMs / 1000)),
  });
  const errors = FIELDS.map(({ name, min, max }) =>
    /^\d+$/.test(form[name]) && Number(form[name]) >= min && Number(form[name]) <= max
      ? undefined
      : t('range', { min, max }),
  );
  const action = useMutation(async () => {
    const budget = { maxConcurrent: Number(form.maxConcurrent), maxPerHour: Number(form.maxPerHour) };
    await call('patchRebalanceSettings', {
      body: { isAutomatic, ...budget, stableMs: Number(form.stableSeconds) * 1000 },
    });
    onClose();
  });
  return (
    <ActionDialog
      isForm
      title={t('settingsTitle')}
      confirm={t('save')}
      blocked={errors.find((error) => error !== undefined)}
      command={`swarm rebalance --auto ${isAutomatic ? 'on' : 'off'} --max-concurrent ${form.maxConcurrent} --max-per-hour ${form.maxPerHour} --stable-for ${form.stableSeconds}s`}
      action={action}
      onClose={onClose}
    >
      <Checkbox
        label={t('automatic')}
        hint={t('automaticHint')}
        checked={isAutomatic}
        onChange={setAutomatic}
      />
      {FIELDS.map(({ name }, index) => (
        <TextField
          key={name}
          label={t(name)}
          error={errors[index]}
          mono
          className="max-w-40"
          value={form[name]}
          onChange={(text) => setForm({ ...form, [name]: text })}
        />
      ))}
    </ActionDialog>
  );
}
