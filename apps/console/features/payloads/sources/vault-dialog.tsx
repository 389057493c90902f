'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { VaultSettings } from '@skep/model/vault';

import { useSyncedCall } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { TextAreaField, TextField } from '../../../ui/controls/field.tsx';
import { FoldedFields } from '../../../ui/controls/folded-fields.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import { errorsByField } from '../../../ui/status/problem.tsx';
import { bodyOf, canKeepCredential, commandOf, formOf, invalidFields, type VaultForm } from './vault-form.ts';

interface VaultDialogProps {
  readonly stored: VaultSettings | null;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

/** Dialog that connects the project to Vault, or changes the connection. The credential is never saved as a draft. */
export function VaultDialog({ stored, onSaved, onClose }: VaultDialogProps) {
  const t = useTranslations('secretSources');
  const syncedCall = useSyncedCall();
  const [form, setForm] = useState(formOf(stored));
  const action = useMutation(async () => {
    await syncedCall('setVault', { body: bodyOf(form) });
    onSaved();
    onClose();
  });
  const invalid = invalidFields(form, stored);
  const rejected = errorsByField(action.error);
  const errors: Partial<Record<string, string>> = {
    ...rejected,
    ...Object.fromEntries(
      invalid.filter((field) => form[field] !== '').map((field) => [field, t(`errors.${field}`)]),
    ),
  };
  const change = (changed: Partial<VaultForm>) => {
    action.clear();
    setForm({ ...form, ...changed });
  };
  const bind = (field: Exclude<keyof VaultForm, 'method'>) => ({
    label: t(`fields.${field}`),
    error: errors[field === 'mount' ? 'appRole' : field],
    value: form[field],
    onChange: (text: string) => change({ [field]: text }),
  });
  const isAppRole = form.method === 'appRole';
  return (
    <ActionDialog
      isForm
      title={t('connectTitle')}
      description={t('connectText')}
      confirm={t('testAndSave')}
      blocked={invalid[0] && t(`errors.${invalid[0]}`)}
      command={commandOf(form)}
      action={action}
      onClose={onClose}
    >
      <TextField {...bind('address')} example="https://vault.example.com:8200" mono autoFocus />
      <SelectField
        label={t('method')}
        value={form.method}
        values={['token', 'appRole'] as const}
        name={(method) => t(`methods.${method}`)}
        onChange={(method) => change({ method })}
      />
      {isAppRole ? <TextField {...bind('roleId')} mono /> : null}
      <TextField
        {...bind('credential')}
        {...(isAppRole && { label: t('secretId') })}
        hint={t(canKeepCredential(form, stored) ? 'keepHint' : 'credentialHint')}
        type="password"
        autoComplete="new-password"
        mono
      />
      <FoldedFields isInvalid={['appRole', 'namespace', 'interval', 'caPem'].some((key) => key in errors)}>
        {isAppRole ? <TextField {...bind('mount')} example="approle" mono /> : null}
        <TextField {...bind('namespace')} mono />
        <TextField {...bind('interval')} hint={t('intervalHint')} mono className="max-w-40" />
        <TextAreaField {...bind('caPem')} hint={t('caHint')} rows={4} />
      </FoldedFields>
    </ActionDialog>
  );
}
