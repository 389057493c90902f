'use client';

import { useLocale, useTranslations } from 'use-intl';

import type { NotificationChannelView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { useForm } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { CHANNEL_TYPES, KINDS, SEVERITIES, bodyOf, formOf, firstMissingField } from './channel-form.ts';
import { MailFields, WebhookFields } from './destination-fields.tsx';

interface ChannelDialogProps {
  /** The channel to edit, or undefined to create one. */
  readonly channel: NotificationChannelView | undefined;
  readonly names: readonly string[];
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

/** Dialog that edits a notification channel: its destination, filter and language. */
export function ChannelDialog({ channel, names, onClose, onSaved }: ChannelDialogProps) {
  const t = useTranslations('notifications');
  const locale = useLocale();
  const state = useForm(() => formOf(channel, locale === 'fr' ? 'fr' : 'en'));
  const { form, field, change } = state;
  const name = form.name.trim();
  const action = async () => {
    await call('putNotificationChannel', { params: { channel: name }, body: bodyOf(form, channel) });
    onSaved();
  };
  const missing = firstMissingField(form, channel);
  const isTaken = channel === undefined && names.includes(name);
  const blocked = missing === undefined ? (isTaken ? t('nameTaken') : undefined) : t(missing);
  return (
    <ActionDialog
      isForm
      title={channel === undefined ? t('add') : t('editTitle', { name: channel.name })}
      confirm={t('save')}
      blocked={blocked}
      action={action}
      onClose={onClose}
    >
      <TextField
        label={t('name')}
        hint={t('nameHint')}
        mono
        autoFocus={channel === undefined}
        example="team"
        readOnly={channel !== undefined}
        {...field('name')}
        path="channel"
      />
      <SelectField
        label={t('type')}
        {...field('form')}
        values={CHANNEL_TYPES}
        name={(each) => t(`types.${each}`)}
      />
      {form.form === 'email' ? (
        <MailFields {...state} channel={channel} />
      ) : (
        <WebhookFields {...state} channel={channel} />
      )}
      <SelectField
        label={t('minSeverity')}
        hint={t(`severityHints.${form.minSeverity}`)}
        {...field('minSeverity')}
        values={SEVERITIES}
        name={(each) => t(`severities.${each}`)}
      />
      <SelectField
        label={t('language')}
        {...field('language')}
        values={['en', 'fr']}
        name={(each) => (each === 'en' ? 'English' : 'Français')}
      />
      <fieldset>
        <legend className="mb-1 font-medium">{t('kinds')}</legend>
        <div className="grid grid-cols-2 gap-x-4 gap-y-1.5">
          <Checkbox
            label={t('allKinds')}
            checked={form.kinds.length === 0}
            onChange={() => change({ kinds: [] })}
          />
          {KINDS.map((kind) => (
            <Checkbox
              key={kind}
              label={t(`kind.${kind}`)}
              checked={form.kinds.includes(kind)}
              onChange={(isSelected) =>
                change({
                  kinds: KINDS.filter((each) => (each === kind ? isSelected : form.kinds.includes(each))),
                })
              }
            />
          ))}
        </div>
      </fieldset>
      <TextField label={t('stacks')} hint={t('stacksHint')} example="shop, blog" {...field('stacks')} />
    </ActionDialog>
  );
}
