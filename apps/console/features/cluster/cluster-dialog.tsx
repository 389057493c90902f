'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';

import { TextField } from '../../ui/controls/field.tsx';
import { LIMITS, clusterPatch, formOfCluster, invalidFields, type ClusterField } from './cluster-form.ts';
import { SettingsDialog } from './settings-dialog.tsx';

const FIELDS: readonly ClusterField[] = ['name', 'history', 'certificateDays', 'heartbeatSeconds'];

interface ClusterDialogProps {
  readonly spec: ClusterView['spec'];
  readonly onClose: () => void;
}

export function ClusterDialog({ spec, onClose }: ClusterDialogProps) {
  const t = useTranslations('cluster');
  const [base] = useState(() => formOfCluster(spec));
  const [form, setForm] = useState(base);
  const invalid = invalidFields(base, form);
  const patch = clusterPatch(base, form);
  return (
    <SettingsDialog
      title={t('settings')}
      patch={patch ?? {}}
      isUnchanged={patch === undefined}
      invalidCount={invalid.length}
      onClose={onClose}
    >
      {FIELDS.map((field) => (
        <TextField
          key={field}
          label={t(`inputLabels.${field}`)}
          hint={t(`texts.${field}`)}
          isDirty={form[field] !== base[field]}
          error={
            !invalid.includes(field)
              ? undefined
              : field === 'name'
                ? t('nameInvalid')
                : t(field === 'history' ? 'integerRange' : 'numberRange', LIMITS[field])
          }
          inputMode={field === 'name' ? 'text' : 'decimal'}
          className={field === 'name' ? '' : 'max-w-32'}
          value={form[field]}
          onChange={(text) => setForm({ ...form, [field]: text })}
        />
      ))}
    </SettingsDialog>
  );
}
