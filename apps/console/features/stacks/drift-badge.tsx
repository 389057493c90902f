'use client';

import { GitCompareArrows } from 'lucide-react';
import { useTranslations } from 'use-intl';

/** Marks a stack or a service that differs from its Compose file. */
export function DriftBadge() {
  const t = useTranslations('stacks');
  return (
    <span className="inline-flex shrink-0 items-center gap-1 rounded-sm border border-warn/50 px-1.5 text-xs leading-[18px] font-medium whitespace-nowrap text-warn">
      <GitCompareArrows size={12} aria-hidden="true" />
      {t('driftBadge')}
    </span>
  );
}
