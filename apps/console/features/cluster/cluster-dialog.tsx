'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { ClusterView } from '@skep/contract';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { LIMITS, clusterPatch, formOfCluster, invalidFields, type ClusterField } from './cluster-form.ts';

const FIELDS: readonly ClusterField[] = ['name', 'history', 'certificateDays', 'heartbeatSeconds'];

interface ClusterDialogProps {
  readonly spec: ClusterView['spec'];
  readonly onClose: () => void;
}

/** Dialog that edits cluster settings. It sends only the changed fields, so concurrent changes are preserved. */
export function ClusterDialog({ spec, onClose }: ClusterDialogProps) {
  const t = useTranslations('cluster');
  const syncedCall = useSyncedCall();
  const [base] = useState(() => formOfCluster(spec));
  const [form, setForm] = useState(base);
  const invalid = invalidFields(base, form);
  const patch = clusterPatch(base, form);
  const action = useMutation(async () => {
    await syncedCall('patchCluster', { body: patch ?? {} });
    onClose();
  });
  const blocked =
    patch === undefined
      ? t('unchanged')
      : invalid.length > 0
        ? t('invalidFields', { count: invalid.length })
        : undefined;
  return (
    <ActionDialog
      isForm
      title={t('settings')}
      confirm={t('save')}
      blocked={blocked}
      action={action}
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
    </ActionDialog>
  );
}
