'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { useMutation } from '../../api/use-request.ts';
import { ActionDialog } from './action-dialog.tsx';

export interface ConfirmRemovalProps {
  readonly title: string;
  readonly text: string;
  readonly command?: string;
  /** A name that the user must type first, for removals that lose data. */
  readonly typeName?: string;
  /** Button labels for actions other than "Remove". */
  readonly confirm?: string;
  readonly cancel?: string;
  readonly tone?: 'primary' | 'danger';
  readonly act: () => Promise<void>;
  readonly onClose: () => void;
  /** Warnings and options. */
  readonly children?: ReactNode;
}

/** Confirms a destructive action, runs it, and closes when it succeeds. */
export function ConfirmRemoval({ text, confirm, tone = 'danger', act, ...dialog }: ConfirmRemovalProps) {
  const t = useTranslations('common');
  const action = useMutation(async () => {
    await act();
    dialog.onClose();
  });
  return (
    <ActionDialog
      {...dialog}
      description={text}
      confirm={confirm ?? t('remove')}
      tone={tone}
      action={action}
    />
  );
}
