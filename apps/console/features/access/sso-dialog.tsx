'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { SsoView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { Checkbox, TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { useForm } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { toSsoChanges, toSsoForm } from './sso-form.ts';

interface SsoDialogProps {
  readonly sso: SsoView | undefined;
  readonly onClose: () => void;
  readonly onSaved: () => void;
}

export function SsoDialog({ sso, onClose, onSaved }: SsoDialogProps) {
  const t = useTranslations('sso');
  const { form, field } = useForm(() => toSsoForm(sso, window.location.origin));
  const [promptsForConsent, setPromptsForConsent] = useState(sso?.promptsForConsent ?? false);
  const action = async () => {
    await call('patchSso', { body: { ...toSsoChanges(form), promptsForConsent } });
    onSaved();
  };
  return (
    <ActionDialog isForm title={t('title')} confirm={t('save')} action={action} onClose={onClose}>
      <TextField
        label={t('issuer')}
        mono
        autoFocus
        required
        example="https://login.example.com/realms/company"
        {...field('issuer')}
      />
      <TextField label={t('clientId')} mono required {...field('clientId')} />
      <TextField
        label={t('clientSecret')}
        hint={sso?.hasClientSecret === true ? t('secretUnchangedHint') : undefined}
        type="password"
        autoComplete="new-password"
        {...field('clientSecret')}
      />
      <TextField label={t('displayName')} required {...field('displayName')} />
      <TextAreaField
        label={t('consoleUrls')}
        hint={t('consoleUrlsHint')}
        rows={2}
        {...field('consoleUrls')}
      />
      <TextAreaField
        label={t('roleMappings')}
        hint={t('roleMappingsHint')}
        rows={3}
        example="platform=admin"
        {...field('roleMappings')}
      />
      <TextAreaField
        label={t('allowedGroups')}
        hint={t('allowedGroupsHint')}
        rows={2}
        {...field('allowedGroups')}
      />
      <TextAreaField
        label={t('allowedDomains')}
        hint={t('allowedDomainsHint')}
        rows={2}
        {...field('allowedDomains')}
      />
      <TextField label={t('scopes')} hint={t('scopesHint')} mono {...field('scopes')} />
      <TextField label={t('usernameClaim')} mono required {...field('usernameClaim')} />
      <TextField label={t('groupsClaims')} mono {...field('groupsClaims')} />
      <Checkbox
        label={t('consent')}
        hint={t('consentHint')}
        checked={promptsForConsent}
        onChange={setPromptsForConsent}
      />
      <TextField label={t('checkInterval')} hint={t('checkIntervalHint')} {...field('checkIntervalMs')} />
      <TextField label={t('gracePeriod')} hint={t('gracePeriodHint')} {...field('gracePeriodMs')} />
      <TextAreaField label={t('ca')} rows={2} {...field('caPem')} />
    </ActionDialog>
  );
}
