'use client';

import { useTranslations } from 'use-intl';

import type { NotificationChannelView } from '@skep/contract';

import { TextField } from '../../ui/controls/field.tsx';
import { SelectField } from '../../ui/controls/select-field.tsx';
import { type FormState } from '../../ui/controls/use-form.ts';
import { SECURITY_MODES, withSecurity, type ChannelForm } from './channel-form.ts';

interface DestinationProps extends FormState<ChannelForm> {
  readonly channel: NotificationChannelView | undefined;
}

export function WebhookFields({ form, field, channel }: DestinationProps) {
  const t = useTranslations('notifications');
  const hasStoredSecret = channel?.destination.type === 'webhook';
  return (
    <>
      <TextField
        label={t('url')}
        hint={t(hasStoredSecret ? 'urlUnchangedHint' : 'urlHint')}
        {...field('url')}
        mono
        example="https://hooks.example.com/services/…"
      />
      {form.form === 'json' ? (
        <TextField
          label={t('signingKey')}
          hint={t('signingKeyHint')}
          {...field('signingKey')}
          type="password"
          autoComplete="new-password"
        />
      ) : null}
    </>
  );
}

export function MailFields({ form, field, change, channel }: DestinationProps) {
  const t = useTranslations('notifications');
  const hasStoredSecret = channel?.destination.type === 'email' && channel.destination.username !== undefined;
  return (
    <>
      <div className="grid gap-4 sm:grid-cols-[1fr_80px_120px]">
        <TextField label={t('host')} {...field('host')} mono example="mail.example.com" />
        <TextField label={t('port')} {...field('port')} mono inputMode="numeric" />
        <SelectField
          label={t('security')}
          value={form.security}
          values={SECURITY_MODES}
          name={(each) => t(`securityModes.${each}`)}
          onChange={(security) => change(withSecurity(form, security))}
        />
      </div>
      <div className="grid gap-4 sm:grid-cols-2">
        <TextField label={t('username')} hint={t('usernameHint')} {...field('username')} />
        <TextField
          label={t('password')}
          hint={hasStoredSecret ? t('passwordUnchangedHint') : undefined}
          {...field('password')}
          type="password"
          autoComplete="new-password"
        />
      </div>
      <TextField label={t('from')} {...field('from')} example="skep@example.com" />
      <TextField
        label={t('recipients')}
        hint={t('recipientsHint')}
        {...field('to')}
        example="ops@example.com"
      />
    </>
  );
}
