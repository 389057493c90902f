'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useSyncedCall } from '../../api/call.ts';
import { useRows } from '../../live/live.tsx';
import { Checkbox, TextField } from '../../ui/controls/field.tsx';
import { useForm } from '../../ui/controls/use-form.ts';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';

interface CreateNetworkProps {
  readonly onCreated?: (network: { readonly id: string; readonly name: string }) => void;
  readonly onClose: () => void;
}

export function CreateNetwork({ onCreated, onClose }: CreateNetworkProps) {
  const t = useTranslations('networks');
  const c = useTranslations('common');
  const syncedCall = useSyncedCall();
  const { form, field, check } = useForm({
    name: '',
    subnet: '',
    ipv6: false,
    ipv6Subnet: '',
    attachable: true,
    internal: false,
  });
  const { name, subnet, ipv6, ipv6Subnet, attachable, internal } = form;
  const isEncryptedByDefault = useRows('cluster')[0]?.encryptNetworks === true;
  const [encryptedChoice, setEncrypted] = useState<boolean>();
  const isEncrypted = encryptedChoice ?? isEncryptedByDefault;
  const action = async () => {
    const subnets = [subnet, ipv6 ? ipv6Subnet : ''].map((text) => text.trim()).filter((text) => text !== '');
    const { item } = await syncedCall('createNetwork', {
      body: {
        name: name.trim(),
        driver: 'overlay',
        ...(attachable ? { attachable: true } : {}),
        ...(internal ? { internal: true } : {}),
        ...(isEncrypted || isEncryptedByDefault ? { driverOpts: { encrypted: String(isEncrypted) } } : {}),
        ...(ipv6 ? { ipv6: true } : {}),
        ...(subnets.length === 0 ? {} : { ipam: { configs: subnets.map((one) => ({ subnet: one })) } }),
      },
    });
    onCreated?.({ id: item.id, name: item.spec.name });
  };
  return (
    <ActionDialog isForm title={t('create')} confirm={c('create')} action={action} onClose={onClose}>
      <TextField label={c('name')} mono autoFocus {...field('name')} />
      <TextField
        label={t('subnet')}
        hint={t('subnetHint')}
        mono
        example="10.80.7.0/24"
        {...field('subnet')}
        path="--subnet"
      />
      <Checkbox label={t('ipv6')} hint={t('ipv6Hint')} {...check('ipv6')} />
      {ipv6 ? (
        <TextField
          label={t('ipv6Subnet')}
          hint={t('ipv6SubnetHint')}
          mono
          example="fd00:7::/64"
          {...field('ipv6Subnet')}
        />
      ) : null}
      <Checkbox label={t('attachable')} hint={t('attachableHint')} {...check('attachable')} />
      <Checkbox label={t('internal')} hint={t('internalHint')} {...check('internal')} />
      <Checkbox
        label={t('encrypted')}
        hint={t('encryptedHint')}
        checked={isEncrypted}
        onChange={setEncrypted}
      />
    </ActionDialog>
  );
}
