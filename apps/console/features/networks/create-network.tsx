'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useMutation } from '../../api/use-request.ts';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';

export function CreateNetwork({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('networks');
  const c = useTranslations('common');
  const syncedCall = useSyncedCall();
  const [name, setName] = useState('');
  const [subnet, setSubnet] = useState('');
  const [isAttachable, setAttachable] = useState(true);
  const [isInternal, setInternal] = useState(false);
  const action = useMutation(async () => {
    await syncedCall('createNetwork', {
      body: {
        name: name.trim(),
        driver: 'overlay',
        ...(isAttachable ? { attachable: true } : {}),
        ...(isInternal ? { internal: true } : {}),
        ...(subnet.trim() === '' ? {} : { ipam: { configs: [{ subnet: subnet.trim() }] } }),
      },
    });
    onClose();
  });
  return (
    <ActionDialog isForm title={t('create')} confirm={c('create')} action={action} onClose={onClose}>
      <TextField label={c('name')} mono autoFocus value={name} onChange={setName} />
      <TextField
        label={t('subnet')}
        hint={t('subnetHint')}
        mono
        example="10.0.7.0/24"
        value={subnet}
        onChange={setSubnet}
      />
      <Checkbox
        label={t('attachable')}
        hint={t('attachableHint')}
        checked={isAttachable}
        onChange={setAttachable}
      />
      <Checkbox label={t('internal')} hint={t('internalHint')} checked={isInternal} onChange={setInternal} />
    </ActionDialog>
  );
}
