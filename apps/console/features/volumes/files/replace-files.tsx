'use client';

import { useTranslations } from 'use-intl';

import { ConfirmDialog } from '../../../ui/dialogs/action-dialog.tsx';

interface ReplaceFilesProps {
  readonly names: readonly string[];
  readonly onClose: () => void;
  readonly onReplace: () => void;
}

export function ReplaceFiles({ names, onClose, onReplace }: ReplaceFilesProps) {
  const t = useTranslations('volumes');
  return (
    <ConfirmDialog
      title={t('replaceTitle', { count: names.length })}
      description={t('replaceText')}
      confirm={t('replace')}
      tone="danger"
      onConfirm={onReplace}
      onClose={onClose}
    >
      <ul className="mono break-all">
        {names.map((name) => (
          <li key={name}>{name}</li>
        ))}
      </ul>
    </ConfirmDialog>
  );
}
