'use client';

import { Eraser } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import type { PruneItem } from '@skep/contract';

import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';

const PruneDialog = lazyDialog(async () => (await import('./prune-dialog.tsx')).PruneDialog);

interface PruneButtonProps {
  /** Resource kind that is selected initially. */
  readonly kind: PruneItem['kind'];
  readonly onDone: () => void;
}

/** Button that opens the prune dialog. It needs no permission, because the plan is read-only. */
export function PruneButton({ kind, onDone }: PruneButtonProps) {
  const t = useTranslations('hosts');
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button icon={<Eraser size={14} />} onClick={() => setOpen(true)}>
        {t('prune')}
      </Button>
      {isOpen ? <PruneDialog kind={kind} onClose={() => setOpen(false)} onDone={onDone} /> : null}
    </>
  );
}
