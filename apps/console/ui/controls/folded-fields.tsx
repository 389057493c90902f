'use client';

import { useEffect, useRef, type ReactNode } from 'react';
import { useTranslations } from 'use-intl';

interface FoldedFieldsProps {
  /** Whether one of the fields has an error. */
  readonly isInvalid: boolean;
  readonly children: ReactNode;
}

/** The advanced fields of a dialog. An error expands them, and only the user collapses them. */
export function FoldedFields({ isInvalid, children }: FoldedFieldsProps) {
  const t = useTranslations('common');
  const details = useRef<HTMLDetailsElement>(null);
  useEffect(() => {
    if (isInvalid && details.current !== null) {
      details.current.open = true;
    }
  }, [isInvalid]);
  return (
    <details ref={details}>
      <summary className="w-fit rounded-sm py-1 text-muted hover:text-text">{t('advanced')}</summary>
      <div className="space-y-4 pt-2">{children}</div>
    </details>
  );
}
