'use client';

import { useState, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { VolumePlacementView } from '@skep/contract';

import { useMutation } from '../../api/use-request.ts';
import { Button } from '../../ui/controls/button.tsx';
import { ActionDialog } from '../../ui/dialogs/action-dialog.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { Warnings } from '../../ui/layout/panel.tsx';
import type { VolumeCopy } from './copies.ts';

export interface CopyDialogProps {
  readonly copy: VolumeCopy;
  readonly others: readonly VolumePlacementView[];
  readonly onClose: () => void;
  readonly onDone: () => void;
}

interface CopyActionDialogProps extends Pick<CopyDialogProps, 'onClose' | 'onDone'> {
  readonly verb: 'move' | 'use' | 'restore' | 'startEmpty' | 'switchOver' | 'promote';
  readonly copy: Pick<VolumeCopy, 'name' | 'node'>;
  /** Replaces the text of the verb. */
  readonly description?: string | undefined;
  readonly command: string;
  readonly blocked?: string | undefined;
  /** The action overwrites data, so the user has to type the name. */
  readonly isDestructive?: boolean;
  readonly act: () => Promise<{ readonly warnings?: readonly string[] | undefined }>;
  readonly children: ReactNode;
}

/** Runs an action on a copy. It stays open if the response has warnings. */
export function CopyActionDialog(props: CopyActionDialogProps) {
  const { verb, copy, command, blocked, isDestructive = false, act, children, onClose, onDone } = props;
  const t = useTranslations('storage');
  const c = useTranslations('common');
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const action = useMutation(async () => {
    const { warnings: received = [] } = await act();
    onDone();
    setWarnings(received);
    if (received.length === 0) {
      onClose();
    }
  });
  const { name, node } = copy;
  if (warnings.length > 0) {
    return (
      <Dialog
        title={t(`titles.${verb}`, { name, node })}
        description={t('startedWithWarnings')}
        onClose={onClose}
        footer={<Button onClick={onClose}>{c('close')}</Button>}
      >
        <div className="space-y-3">
          <Warnings warnings={warnings} />
        </div>
      </Dialog>
    );
  }
  return (
    <ActionDialog
      title={t(`titles.${verb}`, { name, node })}
      description={props.description ?? t(`texts.${verb}`)}
      confirm={t(`verbs.${verb}`)}
      tone={isDestructive ? 'danger' : 'primary'}
      blocked={blocked}
      typeName={isDestructive ? name : undefined}
      action={action}
      command={command}
      onClose={onClose}
    >
      {children}
    </ActionDialog>
  );
}
