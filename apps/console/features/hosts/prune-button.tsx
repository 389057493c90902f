'use client';

import { Eraser } from 'lucide-react';
import { Suspense, lazy, useState } from 'react';
import { useTranslations } from 'use-intl';

import type { PruneItem } from '@skep/contract';

import { Button } from '../../ui/controls/button.tsx';

const PruneDialog = lazy(() =>
  import('./prune-dialog.tsx').then((module) => ({ default: module.PruneDialog })),
);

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
      {isOpen ? (
        <Suspense>
          <PruneDialog kind={kind} onClose={() => setOpen(false)} onDone={onDone} />
        </Suspense>
      ) : null}
    </>
  );
}
