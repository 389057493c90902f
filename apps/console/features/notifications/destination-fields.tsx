'use client';

import { useTranslations } from 'use-intl';

import type { NotificationChannelView } from '@skep/contract';

import { Field, TextInput } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { SECURITY_MODES, withSecurity, type ChannelForm } from './channel-form.ts';

interface DestinationProps {
  readonly form: ChannelForm;
  readonly channel: NotificationChannelView | undefined;
  readonly onChange: (form: ChannelForm) => void;
}

type TextKey = Exclude<keyof ChannelForm, 'form' | 'security' | 'minSeverity' | 'language' | 'kinds'>;

/** Returns the props that bind a text input to a form field. */
function bindText({ form, onChange }: DestinationProps, name: TextKey) {
  return {
    value: form[name],
    onChange: (event: { readonly target: { readonly value: string } }) =>
      onChange({ ...form, [name]: event.target.value }),
  };
}

export function WebhookFields(props: DestinationProps) {
  const t = useTranslations('notifications');
  const hasStoredSecret = props.channel?.destination.type === 'webhook';
  return (
    <>
      <Field label={t('url')} hint={t(hasStoredSecret ? 'urlKept' : 'urlHint')}>
        {(control) => (
          <TextInput
            {...control}
            {...bindText(props, 'url')}
            mono
            example="https://hooks.example.com/services/…"
          />
        )}
      </Field>
      {props.form.form === 'json' ? (
        <Field label={t('signWith')} hint={t('signWithHint')}>
          {(control) => (
            <TextInput
              {...control}
              {...bindText(props, 'signingKey')}
              type="password"
              autoComplete="new-password"
            />
          )}
        </Field>
      ) : null}
    </>
  );
}

export function MailFields(props: DestinationProps) {
  const t = useTranslations('notifications');
  const { form, channel, onChange } = props;
  const hasStoredSecret = channel?.destination.type === 'email' && channel.destination.username !== undefined;
  return (
    <>
      <div className="grid gap-4 sm:grid-cols-[1fr_80px_120px]">
        <Field label={t('host')}>
          {(control) => (
            <TextInput {...control} {...bindText(props, 'host')} mono example="mail.example.com" />
          )}
        </Field>
        <Field label={t('port')}>
          {(control) => <TextInput {...control} {...bindText(props, 'port')} mono inputMode="numeric" />}
        </Field>
        <SelectField
          label={t('security')}
          value={form.security}
          values={SECURITY_MODES}
          name={(each) => t(`securities.${each}`)}
          onChange={(security) => onChange(withSecurity(form, security))}
        />
      </div>
      <div className="grid gap-4 sm:grid-cols-2">
        <Field label={t('username')} hint={t('usernameHint')}>
          {(control) => <TextInput {...control} {...bindText(props, 'username')} />}
        </Field>
        <Field label={t('password')} hint={hasStoredSecret ? t('passwordKept') : undefined}>
          {(control) => (
            <TextInput
              {...control}
              {...bindText(props, 'password')}
              type="password"
              autoComplete="new-password"
            />
          )}
        </Field>
      </div>
      <Field label={t('from')}>
        {(control) => <TextInput {...control} {...bindText(props, 'from')} example="skep@example.com" />}
      </Field>
      <Field label={t('recipients')} hint={t('recipientsHint')}>
        {(control) => <TextInput {...control} {...bindText(props, 'to')} example="ops@example.com" />}
      </Field>
    </>
  );
}
