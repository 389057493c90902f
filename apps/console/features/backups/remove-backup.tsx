'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { Checkbox } from '../../ui/controls/field.tsx';
import { ConfirmRemoval } from '../../ui/dialogs/confirm-removal.tsx';

interface RemoveBackupProps {
  readonly name: string;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

export function RemoveBackup({ name, onClose, onDone }: RemoveBackupProps) {
  const t = useTranslations('backups');
  const [force, setForce] = useState(false);
  return (
    <ConfirmRemoval
      title={t('deleteOf', { name })}
      text={t('deleteText')}
      confirm={t('delete')}
      command={`swarm backup rm ${name}${force ? ' --force' : ''}`}
      onClose={onClose}
      act={async () => {
        await call('removeBackup', { params: { backup: name }, query: force ? { force } : {} });
        onDone();
      }}
    >
      <Checkbox label={t('force')} hint={t('forceHint')} path="force" checked={force} onChange={setForce} />
    </ConfirmRemoval>
  );
}
