'use client';

import { Lock } from 'lucide-react';
import { useTranslations } from 'use-intl';

import type { MASKED_VALUE } from '@skep/contract';

/** Repeated here so that the console imports only types from the contract. */
export const MASK: typeof MASKED_VALUE = '<skep:masked>';

/** Shows a placeholder for a value that the manager withholds from the user's role. */
export function Masked() {
  const t = useTranslations('common');
  return (
    <span title={t('maskedText')} className="inline-flex items-center gap-1 text-muted">
      <Lock size={12} aria-hidden />
      {t('masked')}
    </span>
  );
}
