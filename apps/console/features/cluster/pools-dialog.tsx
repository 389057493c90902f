'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { parsePrefix } from '@skep/kernel/ip';
import type { PoolSettings } from '@skep/model/address-pools';

import { TextField } from '../../ui/controls/field.tsx';
import { SettingsDialog } from './settings-dialog.tsx';

export function PoolsDialog({
  current,
  onClose,
}: {
  readonly current: PoolSettings;
  readonly onClose: () => void;
}) {
  const t = useTranslations('cluster.addressPools');
  const [list, setList] = useState<string>();
  const [length, setLength] = useState<string>();
  const addressPools = list?.split(/[\s,]+/).filter((text) => text !== '');
  const isListInvalid = addressPools !== undefined && !areSubnets(addressPools);
  const isLengthInvalid = length !== undefined && !/^(?:[89]|[12]\d)$/.test(length.trim());
  const count = Number(isListInvalid) + Number(isLengthInvalid);
  const subnetPrefixLength = length === undefined ? undefined : Number(length);
  return (
    <SettingsDialog
      title={t('title')}
      patch={{ addressPools, subnetPrefixLength }}
      isUnchanged={(list ?? length) === undefined}
      invalidCount={count}
      onClose={onClose}
    >
      <TextField
        label={t('pools')}
        hint={t('poolsHint')}
        error={isListInvalid ? t('poolsError') : undefined}
        isDirty={list !== undefined}
        mono
        value={list ?? current.addressPools.join(', ')}
        onChange={setList}
      />
      <TextField
        label={t('length')}
        hint={t('lengthHint')}
        error={isLengthInvalid ? t('lengthError') : undefined}
        isDirty={length !== undefined}
        mono
        inputMode="numeric"
        className="max-w-32"
        value={length ?? String(current.subnetPrefixLength)}
        onChange={setLength}
      />
    </SettingsDialog>
  );
}

function areSubnets(texts: readonly string[]): boolean {
  return texts.length > 0 && texts.every((text) => parsePrefix(text)?.family === 4);
}
