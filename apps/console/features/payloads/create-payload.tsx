'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { toBase64 } from '../../edit/files/base64.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { PayloadValueFields, usePayloadValue } from './payload-value.tsx';

interface CreatePayloadProps {
  readonly kind: 'secret' | 'config';
  readonly initialName?: string;
  readonly onClose: () => void;
  readonly onCreated?: (payload: { readonly id: string; readonly name: string }) => void;
}

/** Dialog that creates a secret or config from text or a file. The value is never saved as a draft. */
export function CreatePayload({ kind, initialName = '', onClose, onCreated }: CreatePayloadProps) {
  const t = useTranslations('payloads');
  const c = useTranslations('common');
  const syncedCall = useSyncedCall();
  const [name, setName] = useState(initialName);
  const value = usePayloadValue(kind);
  const { bytes, isDirty } = value;
  const action = useMutation(async () => {
    const body = { name: name.trim(), data: toBase64(bytes) };
    const { item } = await (kind === 'secret'
      ? syncedCall('createSecret', { body })
      : syncedCall('createConfig', { body }));
    onCreated?.({ id: item.id, name: item.spec.name });
    onClose();
  });

  const empty = bytes.length === 0 ? t('valueEmpty') : undefined;
  const unnamed = name.trim() === '' ? t('nameMissing') : undefined;
  return (
    <ActionDialog
      title={t(`create.${kind}`)}
      description={t(`createText.${kind}`)}
      isDirty={isDirty}
      confirm={c('create')}
      blocked={unnamed ?? empty}
      action={action}
      onClose={onClose}
    >
      <TextField label={c('name')} hint={t('nameHint')} mono autoFocus value={name} onChange={setName} />
      <PayloadValueFields
        kind={kind}
        value={value}
        onFile={(file) => {
          if (name === '') {
            setName(file.replace(/[^a-zA-Z0-9-_.]/g, '_').slice(0, 64));
          }
        }}
      />
    </ActionDialog>
  );
}
