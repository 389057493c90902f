'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../../api/call.ts';
import { Checkbox, TextAreaField, TextField } from '../../../ui/controls/field.tsx';
import { FoldedFields } from '../../../ui/controls/folded-fields.tsx';
import { SelectField } from '../../../ui/controls/select-field.tsx';
import { useForm } from '../../../ui/controls/use-form.ts';
import { ActionDialog } from '../../../ui/dialogs/action-dialog.tsx';
import {
  commandOf,
  formOf,
  invalidFields,
  patchOf,
  type PreviewForm,
  type PreviewSettings,
  type TextKey,
} from './preview-form.ts';

const FORGES = ['github', 'gitlab', 'gitea'] as const;
const MAIN_FIELDS = ['domain', 'pullRequests', 'token', 'branches', 'forge'];

interface PreviewsDialogProps {
  readonly stack: string;
  readonly settings: PreviewSettings | null;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

/** Dialog that turns on the previews of a stack, or changes their settings. */
export function PreviewsDialog({ stack, settings, onSaved, onClose }: PreviewsDialogProps) {
  const t = useTranslations('previews');
  const syncedCall = useSyncedCall();
  const [initial] = useState(formOf(settings));
  const { form, change, field, check } = useForm(initial);
  const body = patchOf(form, initial);
  const action = async () => {
    await syncedCall('updatePreviews', { params: { stack }, body });
    onSaved();
  };
  const hasToken = settings?.forge !== undefined;
  const invalid = invalidFields(form, hasToken);
  // A field that is still empty blocks the button without a message, unless it is folded.
  const shown = invalid.filter((key) => form[key] !== '' || !MAIN_FIELDS.includes(key));
  const errors = Object.fromEntries(shown.map((key) => [key, t(`errors.${key}`)]));
  const bind = (key: TextKey) => ({
    ...field(key),
    label: t(`fields.${key}`),
    hint: t(`hints.${key}`),
    error: errors[key],
  });
  const unchanged = Object.keys(body).length === 0 ? t('unchanged') : undefined;
  return (
    <ActionDialog
      isForm
      title={t('dialogTitle', { name: stack })}
      description={t(settings === null ? 'dialogText' : 'changeText')}
      confirm={t(settings === null ? 'confirmOn' : 'save')}
      blocked={invalid[0] === undefined ? unchanged : t(`errors.${invalid[0]}`)}
      action={action}
      command={commandOf(stack, body)}
      onClose={onClose}
    >
      <TextField {...bind('domain')} example="preview.example.com" mono autoFocus autoCapitalize="none" />
      <Checkbox label={t('pullRequests')} hint={t('pullRequestsHint')} {...check('pullRequests')} />
      <div className="grid gap-3 sm:grid-cols-2">
        <TextField
          {...bind('token')}
          {...(hasToken && { hint: t('keepToken') })}
          type="password"
          autoComplete="new-password"
          mono
        />
        <SelectField<PreviewForm['forge']>
          label={t('forge')}
          hint={t('forgeHint')}
          {...field('forge')}
          values={hasToken ? FORGES : ['auto', ...FORGES]}
          name={(forge) => t(`forges.${forge}`)}
        />
      </div>
      <TextField {...bind('branches')} example="feature/*" mono autoCapitalize="none" />
      <FoldedFields isInvalid={Object.keys(errors).some((key) => !MAIN_FIELDS.includes(key))}>
        <AdvancedFields settings={settings} form={form} bind={bind} change={change} />
      </FoldedFields>
    </ActionDialog>
  );
}

interface AdvancedFieldsProps extends Pick<PreviewsDialogProps, 'settings'> {
  readonly form: PreviewForm;
  readonly bind: (
    field: TextKey,
  ) => Pick<Parameters<typeof TextAreaField>[0], 'label' | 'value' | 'onChange'>;
  readonly change: (changed: Partial<PreviewForm>) => void;
}

function AdvancedFields({ settings, form, bind, change }: AdvancedFieldsProps) {
  const t = useTranslations('previews');
  const g = useTranslations('stackGit');
  const { removedVariables: removed } = form;
  const text = (key: TextKey) => <TextField key={key} {...bind(key)} mono autoCapitalize="none" />;
  return (
    <>
      <div className="grid gap-x-3 gap-y-4 sm:grid-cols-2">
        {(['project', 'maxCount', 'expireAfterMs', 'sleepAfterMs', 'baseBranch', 'basicAuth'] as const).map(
          text,
        )}
      </div>
      <Checkbox
        label={t('public')}
        hint={t('publicHint')}
        checked={form.isPublic}
        onChange={(isPublic) => change({ isPublic })}
      />
      {settings === null || form.isPublic || form.basicAuth.trim() !== '' ? null : (
        <Checkbox
          label={t('resetPassword')}
          checked={form.isPasswordReset}
          onChange={(isPasswordReset) => change({ isPasswordReset })}
        />
      )}
      {text('apiUrl')}
      {settings?.forge === undefined ? null : (
        <Checkbox
          label={t('removeToken')}
          checked={form.isTokenRemoved}
          onChange={(isTokenRemoved) => change({ isTokenRemoved })}
        />
      )}
      <TextAreaField {...bind('paths')} rows={2} />
      <TextAreaField {...bind('variableChanges')} rows={2} />
      {settings?.variableNames.map((name) => (
        <Checkbox
          key={name}
          label={g('removeVariable', { name })}
          checked={removed.includes(name)}
          onChange={(isRemoved) =>
            change({
              removedVariables: isRemoved ? [...removed, name] : removed.filter((each) => each !== name),
            })
          }
        />
      ))}
      {text('seed')}
      {form.seed.trim() === '' ? null : (
        <>
          {text('seedVolumes')}
          <Checkbox
            label={t('unscrubbed')}
            hint={t('unscrubbedHint')}
            checked={form.isUnscrubbed}
            onChange={(isUnscrubbed) => change({ isUnscrubbed })}
          />
          {form.isUnscrubbed ? null : (
            <>
              {text('scrubService')}
              {(['scrubCommand', 'scrubDump', 'scrubLoad'] as const).map((key) => (
                <TextAreaField key={key} {...bind(key)} rows={2} />
              ))}
            </>
          )}
        </>
      )}
    </>
  );
}
