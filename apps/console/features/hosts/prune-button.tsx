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
  /** What the page is about, and the plan at first. */
  readonly kind: PruneItem['kind'];
  readonly onDone: () => void;
}

/** Leads to what nobody uses. Everybody may look: the plan changes nothing. */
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
