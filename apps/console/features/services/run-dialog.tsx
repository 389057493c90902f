'use client';

import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { sendDockRequest } from '../../components/dock/dock-requests.ts';
import type { ServiceRow } from '../../live/rows.ts';
import { TextField } from '../../ui/controls/field.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { useBlocked } from '../session/blocked.ts';

interface RunDialogProps {
  readonly service: ServiceRow;
  readonly onClose: () => void;
}

/** Asks for a command, and runs it as a one-off task in the dock. */
export function RunDialog({ service, onClose }: RunDialogProps) {
  const t = useTranslations('services');
  const blocked = useBlocked('service.run');
  const [text, setText] = useState('');
  const { name } = service.spec;
  const commandLine = text.trim();
  const run = () => {
    onClose();
    sendDockRequest({ kind: 'shell', serviceId: service.id, commandLine, name: `${name}.run` });
    return Promise.resolve(undefined);
  };
  return (
    <ActionDialog
      isForm
      title={t('runTitle', { name })}
      description={t('runText')}
      confirm={t('runConfirm')}
      blocked={blocked ?? (commandLine === '' ? t('runRequired') : undefined)}
      command={`swarm run -it ${name} ${commandLine}`.trim()}
      action={{ run, isBusy: false, error: undefined }}
      onClose={onClose}
    >
      <TextField mono label={t('runCommand')} hint={t('runHint')} value={text} onChange={setText} />
    </ActionDialog>
  );
}
