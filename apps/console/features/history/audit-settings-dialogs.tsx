'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { AuditDestinationView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { TextAreaField, TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';

interface Callbacks {
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

export function RetentionDialog({ days, onSaved, onClose }: Callbacks & { readonly days: number | null }) {
  const t = useTranslations('auditLog');
  const [text, setText] = useState(String(days ?? ''));
  const retentionDays = text === '' ? null : Number(text);
  const isShorter = retentionDays !== null && retentionDays < (days ?? Infinity);
  const action = async () => {
    await call('putAuditSettings', { body: { retentionDays } });
    onSaved();
  };
  return (
    <ActionDialog
      isForm
      title={t('retention')}
      confirm={t(isShorter ? 'saveAndDelete' : 'save')}
      tone={isShorter ? 'danger' : 'primary'}
      blocked={/^(?:[1-9]\d*)?$/.test(text) ? undefined : t('daysInvalid')}
      action={action}
      onClose={onClose}
    >
      <TextField
        label={t('days')}
        hint={t('daysHint')}
        inputMode="numeric"
        autoFocus
        value={text}
        onChange={(next) => setText(next.trim())}
      />
    </ActionDialog>
  );
}

interface DestinationDialogProps extends Callbacks {
  readonly destination: AuditDestinationView | undefined;
  /** The names of all destinations. */
  readonly names: readonly string[];
}

export function DestinationDialog({ destination, names, onSaved, onClose }: DestinationDialogProps) {
  const t = useTranslations('auditLog');
  const [name, setName] = useState(destination?.name ?? '');
  // The API never returns the URL of a webhook.
  const [url, setUrl] = useState(
    destination === undefined || destination.protocol === 'webhook'
      ? ''
      : `${destination.protocol}://${destination.host}`,
  );
  const [signingKey, setSigningKey] = useState('');
  const [caPem, setCaPem] = useState(destination?.caPem ?? '');
  const [isWebhook, hasTls] = [/^https?:/.test(url), /^(?:tls|https):/.test(url)];
  const action = async () => {
    const body = { url, ...(isWebhook && { signingKey }), ...(hasTls && caPem.trim() !== '' && { caPem }) };
    await call('putAuditDestination', { params: { destination: name }, body });
    onSaved();
  };
  const taken = destination === undefined && names.includes(name) ? t('nameTaken') : undefined;
  return (
    <ActionDialog
      isForm
      title={destination?.name ?? t('addDestination')}
      confirm={t('save')}
      blocked={name === '' || url === '' ? t('incomplete') : taken}
      action={action}
      onClose={onClose}
    >
      {destination === undefined ? (
        <TextField
          label={t('name')}
          error={taken}
          autoFocus
          example="siem"
          value={name}
          onChange={(next) => setName(next.trim())}
        />
      ) : null}
      <TextField
        label={t('url')}
        hint={t('urlHint')}
        mono
        example="tls://logs.example.com:6514"
        value={url}
        onChange={(next) => setUrl(next.trim())}
      />
      {isWebhook ? (
        <TextField
          label={t('signingKey')}
          hint={t('signingKeyHint')}
          type="password"
          value={signingKey}
          onChange={setSigningKey}
        />
      ) : null}
      {hasTls ? <TextAreaField label={t('ca')} hint={t('caHint')} value={caPem} onChange={setCaPem} /> : null}
    </ActionDialog>
  );
}
