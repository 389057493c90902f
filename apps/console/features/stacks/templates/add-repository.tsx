'use client';

import { useTranslations } from 'use-intl';

import { call } from '../../../api/call.ts';
import { TextField } from '../../../ui/controls/field.tsx';
import { useForm } from '../../../ui/controls/use-form.ts';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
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
  const { form, field } = useForm(EMPTY);
  const [name, url, ref, path] = [form.name.trim(), form.address.trim(), form.ref.trim(), form.path.trim()];
  const action = async () => {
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
  };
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
        mono
        autoCapitalize="none"
        example="team"
        {...field('name')}
      />
      <RepositoryFields form={form} field={field} />
      <TextField
        label={t('path')}
        hint={t('pathHint')}
        mono
        autoCapitalize="none"
        example="templates"
        {...field('path')}
      />
    </ActionDialog>
  );
}
