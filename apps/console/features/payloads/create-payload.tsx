'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { readSetting } from '@skep/model/settings';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { toBase64 } from '../../edit/files/base64.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { ViewSwitch } from '../../ui/controls/view-switch.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { PayloadValueFields, usePayloadValue } from './payload-value.tsx';

const VAULT_LABEL = 'skep.vault';

interface CreatePayloadProps {
  readonly kind: 'secret' | 'config';
  readonly initialName?: string;
  readonly onClose: () => void;
  readonly onCreated?: (payload: { readonly id: string; readonly name: string }) => void;
}

/** Dialog that creates a secret or config from text or a file, or a secret from Vault. The value is never saved as a draft. */
export function CreatePayload({ kind, initialName = '', onClose, onCreated }: CreatePayloadProps) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  const syncedCall = useSyncedCall();
  const [name, setName] = useState(initialName);
  const value = usePayloadValue(kind);
  const { bytes, isDirty } = value;
  const [source, setSource] = useState<'value' | 'vault'>('value');
  const [reference, setReference] = useState('');
  const labels = { [VAULT_LABEL]: reference.trim() };
  const action = useMutation(async () => {
    const body = { name: name.trim(), data: toBase64(bytes) };
    const { item } = await (kind === 'secret'
      ? syncedCall('createSecret', { body: source === 'vault' ? { name: body.name, labels } : body })
      : syncedCall('createConfig', { body }));
    onCreated?.({ id: item.id, name: item.spec.name });
    onClose();
  });

  const empty = bytes.length === 0 ? t('valueEmpty') : undefined;
  const invalid = readSetting(labels, VAULT_LABEL).ok ? undefined : t('referenceInvalid');
  const unnamed = name.trim() === '' ? t('nameMissing') : undefined;
  return (
    <ActionDialog
      title={t(`create.${kind}`)}
      description={t(`createText.${kind}`)}
      isDirty={isDirty}
      confirm={c('create')}
      blocked={unnamed ?? (source === 'vault' ? invalid : empty)}
      action={action}
      onClose={onClose}
    >
      <TextField label={c('name')} hint={t('nameHint')} mono autoFocus value={name} onChange={setName} />
      {kind === 'secret' ? (
        <ViewSwitch
          label={t('source')}
          value={source}
          options={[
            { value: 'value', label: t('fromValue') },
            { value: 'vault', label: t('fromVault') },
          ]}
          onChange={setSource}
        />
      ) : null}
      {source === 'vault' ? (
        <TextField
          label={t('reference')}
          hint={t('referenceHint')}
          error={reference === '' ? undefined : invalid}
          example="secret/shop/db#password"
          mono
          autoCapitalize="none"
          value={reference}
          onChange={setReference}
        />
      ) : (
        <PayloadValueFields
          kind={kind}
          value={value}
          onFile={(file) => {
            if (name === '') {
              setName(file.replace(/[^a-zA-Z0-9-_.]/g, '_').slice(0, 64));
            }
          }}
        />
      )}
    </ActionDialog>
  );
}
