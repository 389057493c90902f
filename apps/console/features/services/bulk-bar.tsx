'use client';

import { RotateCw, Scaling, Trash2, X } from 'lucide-react';
import { useTranslations } from 'use-intl';

import type { SummarisedService } from '../../live/summaries.ts';
import { Button, IconButton } from '../../ui/controls/button.tsx';
import { useBlocked } from '../session/blocked.ts';

export type BulkAction = 'restart' | 'scale' | 'remove';

interface BulkBarProps {
  readonly selected: readonly SummarisedService[];
  readonly onAction: (verb: BulkAction) => void;
  readonly onClear: () => void;
}

/**
 * Toolbar with actions for the selected services. It is below the rows, so that it does not shift them when it appears.
 */
export function BulkBar({ selected, onAction, onClear }: BulkBarProps) {
  const t = useTranslations('services');
  const operate = useBlocked('service.operate');
  const write = useBlocked('service.write');
  const isScalable = selected.every(({ service }) => service.spec.mode.type === 'replicated');
  return (
    <div
      role="toolbar"
      aria-label={t('bulk')}
      className="sticky bottom-0 z-20 flex flex-wrap items-center gap-2 border-y border-accent/50 bg-raised px-4 py-2 sm:px-6"
    >
      <span role="status" className="mr-2 font-medium figures">
        {t('selected', { count: selected.length })}
      </span>
      <Button icon={<RotateCw size={14} />} blocked={operate} onClick={() => onAction('restart')}>
        {t('restart')}
      </Button>
      <Button
        icon={<Scaling size={14} />}
        blocked={isScalable ? operate : t('bulkNotScalable')}
        onClick={() => onAction('scale')}
      >
        {t('scale')}
      </Button>
      <Button tone="danger" icon={<Trash2 size={14} />} blocked={write} onClick={() => onAction('remove')}>
        {t('remove')}
      </Button>
      <IconButton label={t('clearSelection')} onClick={onClear}>
        <X size={14} />
      </IconButton>
    </div>
  );
}
