'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { BackupScheduleView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { useBlocked } from '../session/blocked.ts';
import { Destination } from './backup-panels.tsx';

const SecondaryDialog = lazyDialog(async () => (await import('./secondary-dialog.tsx')).SecondaryDialog);

interface SecondaryPanelProps {
  readonly destination: BackupScheduleView['secondaryDestination'];
  readonly onChanged: () => void;
}

export function SecondaryPanel({ destination, onChanged }: SecondaryPanelProps) {
  const t = useTranslations('backups');
  const c = useTranslations('common');
  const blocked = useBlocked('cluster.backup');
  const [isEditing, setEditing] = useState(false);
  const removal = useConfirmation(() => ({
    title: t('removeSecondary'),
    text: t('removeSecondaryText'),
    command: 'swarm backup unschedule --secondary',
    act: async () => {
      await call('removeSecondaryBackupDestination');
      onChanged();
    },
  }));
  return (
    <Panel
      title={t('secondary')}
      actions={
        <>
          <Button blocked={blocked} onClick={() => setEditing(true)}>
            {destination === undefined ? t('add') : t('edit')}
          </Button>
          {destination === undefined ? null : (
            <Button tone="ghost" blocked={blocked} onClick={() => removal.open()}>
              {c('remove')}
            </Button>
          )}
        </>
      }
    >
      {destination === undefined ? (
        <p className="text-muted">{t('secondaryText')}</p>
      ) : (
        <Destination destination={destination} />
      )}
      {isEditing ? (
        <SecondaryDialog destination={destination} onClose={() => setEditing(false)} onSaved={onChanged} />
      ) : null}
      {removal.dialog}
    </Panel>
  );
}
