'use client';

import { FolderInput } from 'lucide-react';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { lazyDialog } from '../../../ui/browser/lazy.tsx';
import { Button } from '../../../ui/controls/button.tsx';
import { useBlocked } from '../../session/blocked.ts';
import type { StackMove } from './use-stack-move.ts';

const MoveDialog = lazyDialog(async () => (await import('./move-dialog.tsx')).MoveDialog);

/** Opens the dialog that moves a stack to another project. */
export function MoveButton({ stack, move }: { readonly stack: string; readonly move: StackMove }) {
  const t = useTranslations('stackMove');
  // Unlike `cluster.write`, this permission is missing while "All projects" is selected.
  const blocked = useBlocked('stack.write');
  const [isOpen, setOpen] = useState(false);
  const isActive = move.item !== undefined && move.item.endedAtMs === undefined;
  return (
    <>
      <Button
        className="max-sm:order-last"
        icon={<FolderInput size={14} strokeWidth={1.75} />}
        blocked={blocked ?? (isActive ? t('inProgress') : undefined)}
        onClick={() => setOpen(true)}
      >
        {t('open')}
      </Button>
      {isOpen ? <MoveDialog stack={stack} onStarted={move.onChanged} onClose={() => setOpen(false)} /> : null}
    </>
  );
}
