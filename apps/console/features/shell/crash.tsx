'use client';

import { useEffect } from 'react';
import { useTranslations } from 'use-intl';

import { untilReachable } from '../../ui/browser/reachable.ts';
import { Button } from '../../ui/controls/button.tsx';
import { CopyButton } from '../../ui/controls/copy.tsx';

const RELOADED_KEY = 'skep.reloaded';
const RELOAD_GUARD_MS = 60_000;

/** Error page. After a chunk load error, which an upgrade can cause, it reloads the page at most once a minute. */
export function Crash({ error, onRetry }: { readonly error: Error; readonly onRetry: () => void }) {
  const t = useTranslations('shell');
  useEffect(() => {
    const isChunk =
      error.name === 'ChunkLoadError' || /loading chunk|dynamically imported module/i.test(error.message);
    const last = Number(sessionStorage.getItem(RELOADED_KEY) ?? '0');
    if (isChunk && Date.now() - last > RELOAD_GUARD_MS) {
      sessionStorage.setItem(RELOADED_KEY, String(Date.now()));
      void untilReachable().then(() => window.location.reload());
    }
  }, [error]);
  return (
    <main className="flex min-h-dvh items-center justify-center p-6">
      <div role="alert" className="max-w-lg space-y-3">
        <h1 className="text-lg font-semibold">{t('crashed')}</h1>
        <p className="text-muted">{t('crashedText')}</p>
        <pre
          className="max-h-40 overflow-auto rounded-sm border border-line bg-surface p-3 whitespace-pre-wrap"
          tabIndex={0}
        >
          {error.message}
        </pre>
        <div className="flex gap-2">
          <Button tone="primary" onClick={onRetry}>
            {t('retryNow')}
          </Button>
          <CopyButton text={`${error.message}\n${error.stack ?? ''}`} />
        </div>
      </div>
    </main>
  );
}
