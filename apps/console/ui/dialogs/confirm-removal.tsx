'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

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
  readonly act: () => unknown;
  readonly onClose: () => void;
  /** Warnings and options. */
  readonly children?: ReactNode;
}

/** Confirms a destructive action, runs it, and closes when it succeeds. */
export function ConfirmRemoval({ text, confirm, tone = 'danger', act, ...dialog }: ConfirmRemovalProps) {
  const t = useTranslations('common');
  return (
    <ActionDialog {...dialog} description={text} confirm={confirm ?? t('remove')} tone={tone} action={act} />
  );
}
