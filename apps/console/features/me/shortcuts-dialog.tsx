'use client';

import { usePathname } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { Dialog } from '../../ui/dialogs/dialog.tsx';
import { keysOn } from './key-groups.ts';
import { KeyList } from './key-list.tsx';

export function ShortcutsDialog({ onClose }: { readonly onClose: () => void }) {
  const t = useTranslations('me');
  return (
    <Dialog onClose={onClose} title={t('keys.keysHere')} width="wide">
      <KeyList groups={keysOn(usePathname())} />
    </Dialog>
  );
}
