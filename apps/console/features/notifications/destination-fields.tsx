'use client';

import { useTranslations } from 'use-intl';

import type { NotificationChannelView } from '@skep/contract';

import { TextField } from '../../ui/controls/field.tsx';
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
  return { value: form[name], onChange: (text: string) => onChange({ ...form, [name]: text }) };
}

export function WebhookFields(props: DestinationProps) {
  const t = useTranslations('notifications');
  const hasStoredSecret = props.channel?.destination.type === 'webhook';
  return (
    <>
      <TextField
        label={t('url')}
        hint={t(hasStoredSecret ? 'urlUnchangedHint' : 'urlHint')}
        {...bindText(props, 'url')}
        mono
        example="https://hooks.example.com/services/…"
      />
      {props.form.form === 'json' ? (
        <TextField
          label={t('signingKey')}
          hint={t('signingKeyHint')}
          {...bindText(props, 'signingKey')}
          type="password"
          autoComplete="new-password"
        />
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
        <TextField label={t('host')} {...bindText(props, 'host')} mono example="mail.example.com" />
        <TextField label={t('port')} {...bindText(props, 'port')} mono inputMode="numeric" />
        <SelectField
          label={t('security')}
          value={form.security}
          values={SECURITY_MODES}
          name={(each) => t(`securityModes.${each}`)}
          onChange={(security) => onChange(withSecurity(form, security))}
        />
      </div>
      <div className="grid gap-4 sm:grid-cols-2">
        <TextField label={t('username')} hint={t('usernameHint')} {...bindText(props, 'username')} />
        <TextField
          label={t('password')}
          hint={hasStoredSecret ? t('passwordUnchangedHint') : undefined}
          {...bindText(props, 'password')}
          type="password"
          autoComplete="new-password"
        />
      </div>
      <TextField label={t('from')} {...bindText(props, 'from')} example="skep@example.com" />
      <TextField
        label={t('recipients')}
        hint={t('recipientsHint')}
        {...bindText(props, 'to')}
        example="ops@example.com"
      />
    </>
  );
}
