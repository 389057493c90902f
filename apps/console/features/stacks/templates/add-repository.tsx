'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../../api/call.ts';
import { useMutation } from '../../../api/use-request.ts';
import { TextField } from '../../../ui/controls/field.tsx';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import { errorsByField } from '../../../ui/status/problem.tsx';
import { RepositoryFields } from '../git/git-fields.tsx';

const EMPTY = { name: '', address: '', ref: '', secret: '', path: '' };

interface AddRepositoryProps {
  readonly onClose: () => void;
  readonly onAdded: () => void;
}

/** Dialog that adds a template repository. The manager fetches it first, and rejects one without templates. */
export function AddRepository({ onClose, onAdded }: AddRepositoryProps) {
  const t = useTranslations('templates.repositories');
  const c = useTranslations('common');
  const g = useTranslations('stackGit');
  const [form, setForm] = useState(EMPTY);
  const change = (part: Partial<typeof EMPTY>) => setForm({ ...form, ...part });
  const [name, url, ref, path] = [form.name.trim(), form.address.trim(), form.ref.trim(), form.path.trim()];
  const action = useMutation(async () => {
    await call('createTemplateRepository', {
      body: {
        name,
        url,
        ...(ref === '' ? {} : { ref }),
        ...(path === '' ? {} : { path }),
        ...(form.secret === '' ? {} : { secret: form.secret }),
      },
    });
    onAdded();
    onClose();
  });
  const { url: addressError, ...errors } = errorsByField(action.error);
  return (
    <ActionDialog
      isForm
      width="wide"
      title={t('addTitle')}
      description={t('addText')}
      confirm={t('add')}
      blocked={(name === '' ? t('nameMissing') : undefined) ?? (url === '' ? g('addressMissing') : undefined)}
      action={action}
      onClose={onClose}
    >
      <TextField
        label={c('name')}
        hint={t('nameHint')}
        error={errors['name']}
        mono
        autoCapitalize="none"
        example="team"
        value={form.name}
        onChange={(text) => change({ name: text })}
      />
      <RepositoryFields
        form={form}
        errors={addressError === undefined ? errors : { ...errors, address: addressError }}
        change={change}
      />
      <TextField
        label={t('path')}
        hint={t('pathHint')}
        error={errors['path']}
        mono
        autoCapitalize="none"
        example="templates"
        value={form.path}
        onChange={(text) => change({ path: text })}
      />
    </ActionDialog>
  );
}
