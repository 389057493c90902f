'use client';

import { useTranslations } from 'use-intl';

import { LinkButton } from '../../ui/controls/button.tsx';
import { Logo } from '../../ui/status/slot-bar.tsx';

export function NotFound() {
  const t = useTranslations('shell');
  return (
    <main className="flex min-h-dvh items-center justify-center p-6">
      <div className="max-w-md space-y-3">
        <Logo size={28} />
        <h1 className="text-lg font-semibold">{t('notFound')}</h1>
        <p className="text-muted">{t('notFoundText')}</p>
        {/* Every page loads this component, so importing the page table would bundle it twice. */}
        <LinkButton href="/" tone="primary">
          {t('toOverview')}
        </LinkButton>
      </div>
    </main>
  );
}
