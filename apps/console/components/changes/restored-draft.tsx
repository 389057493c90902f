'use client';

import { useFormatter, useTranslations } from 'use-intl';

import { Button } from '../../ui/controls/button.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

interface RestoredDraftProps {
  readonly savedAtMs: number;
  readonly onDiscard?: () => void;
}

/** Reports that an editor opened with a draft from an earlier visit. */
export function RestoredDraft({ savedAtMs, onDiscard }: RestoredDraftProps) {
  const t = useTranslations('deploy');
  const time = useFormatter().dateTime(savedAtMs, {
    timeStyle: 'short',
    dateStyle: 'medium',
    hourCycle: 'h23',
  });
  return (
    <Banner
      tone="off"
      role="status"
      actions={onDiscard && <Button onClick={onDiscard}>{t('discard')}</Button>}
    >
      {t('restored', { time })}
    </Banner>
  );
}
