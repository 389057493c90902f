'use client';

import { useTranslations } from 'use-intl';

import { TABS_MAX } from '../../components/dock/dock-tabs.ts';
import { Button } from '../../ui/controls/button.tsx';
import { Dialog } from '../../ui/dialogs/dialog.tsx';

interface FullNoticeProps {
  /** Of what was not opened. */
  readonly name: string;
  readonly onClose: () => void;
}

/** A dialog, as it takes the focus: what is typed next is meant for a shell that is not there. */
export function FullNotice({ name, onClose }: FullNoticeProps) {
  const t = useTranslations('terminal');
  const c = useTranslations('common');
  return (
    <Dialog
      open
      onOpenChange={onClose}
      title={t('dock.fullTitle', { count: TABS_MAX })}
      footer={
        <Button tone="primary" onClick={onClose}>
          {c('close')}
        </Button>
      }
    >
      {t('dock.fullText', { name })}
    </Dialog>
  );
}
