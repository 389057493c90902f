'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { usePolling } from '../../api/use-polling.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { Banner } from '../../ui/layout/panel.tsx';

const Recovery = lazyNamed(async () => (await import('./recovery.tsx')).Recovery);

const POLL_INTERVAL_MS = 3_000;

/** Replaces the sign-in form with the recovery steps while this manager has no leader. The form keeps its input. */
export function QuorumNotice({ children }: { readonly children: ReactNode }) {
  const t = useTranslations('session');
  const { data } = usePolling('bootstrap', (signal) => call('getBootstrap', { signal }), POLL_INTERVAL_MS);
  const isFrozen = data?.isFrozen === true;
  return (
    <>
      {isFrozen ? (
        <div className="space-y-4">
          <Banner tone="bad">{t('noQuorum')}</Banner>
          <LazyBoundary>
            <Recovery />
          </LazyBoundary>
        </div>
      ) : null}
      <div hidden={isFrozen}>{children}</div>
    </>
  );
}
