'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { formOfLogs, invalidLogFields, logPatch, type LogFields } from './log-form.ts';
import { SettingsDialog } from './settings-dialog.tsx';

const DRIVERS = ['json-file', 'local', 'journald', 'syslog', 'fluentd', 'gelf', 'none'];

export function LogDialog({
  cluster,
  onClose,
}: {
  readonly cluster: LogFields;
  readonly onClose: () => void;
}) {
  const t = useTranslations('cluster.logs');
  const [base] = useState(() => formOfLogs(cluster));
  const [form, setForm] = useState(base);
  const invalid = invalidLogFields(form);
  const patch = logPatch(base, form);
  const field = (name: 'options' | 'period' | 'size') => ({
    path: { options: 'options', period: 'periodMs', size: 'maxBytes' }[name],
    label: t(`labels.${name}`),
    hint: t(`hints.${name}`),
    error: invalid.includes(name) ? t(`errors.${name}`) : undefined,
    isDirty: form[name] !== base[name],
    value: form[name],
    onChange: (text: string) => setForm({ ...form, [name]: text }),
  });
  return (
    <SettingsDialog title={t('dialog')} patch={patch} invalidCount={invalid.length} onClose={onClose}>
      <SelectField
        label={t('labels.driver')}
        hint={t('hints.driver')}
        value={form.driver}
        values={[...new Set([...DRIVERS, base.driver])]}
        name={(driver) => driver}
        onChange={(driver) =>
          setForm({ ...form, driver, options: driver === base.driver ? base.options : '' })
        }
      />
      <TextAreaField {...field('options')} rows={3} example="max-size=20m" />
      <TextField {...field('period')} mono className="max-w-32" autoCapitalize="none" />
      <TextField {...field('size')} mono className="max-w-32" autoCapitalize="none" />
    </SettingsDialog>
  );
}
