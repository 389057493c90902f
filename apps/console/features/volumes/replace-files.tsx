'use client';

import { useTranslations } from 'use-intl';

import { Button } from '../../ui/controls/button.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';

interface ReplaceFilesProps {
  readonly names: readonly string[];
  readonly onClose: () => void;
  readonly onReplace: () => void;
}

/** Names that are taken: what stands there now would be gone. */
export function ReplaceFiles({ names, onClose, onReplace }: ReplaceFilesProps) {
  const t = useTranslations('volumes');
  const c = useTranslations('common');
  return (
    <Dialog
      open
      onOpenChange={onClose}
      title={t('replaceTitle', { count: names.length })}
      description={t('replaceText')}
      footer={
        <>
          <Button onClick={onClose}>{c('cancel')}</Button>
          <Button tone="danger" onClick={onReplace}>
            {t('replace')}
          </Button>
        </>
      }
    >
      <ul className="mono break-all">
        {names.map((name) => (
          <li key={name}>{name}</li>
        ))}
      </ul>
    </Dialog>
  );
}
