'use client';

import { useTranslations } from 'use-intl';

import { Button } from '../../ui/controls/button.tsx';
import { Logo } from '../../ui/status/slot-bar.tsx';
import { ManagerLinks } from './manager-links.tsx';
import { rememberedManagers } from './managers.ts';
import { useSession } from './session.tsx';

/** Shown if the manager does not respond to the first request. It offers a retry and links to the other managers. */
export function Unreachable() {
  const t = useTranslations('shell');
  const { signedIn } = useSession();
  return (
    <main className="flex min-h-dvh items-center justify-center p-6">
      <div role="alert" className="max-w-md space-y-3">
        <Logo size={28} />
        <h1 className="text-lg font-semibold">{t('unreachableTitle', { host: window.location.host })}</h1>
        <p className="text-muted">{t('unreachableText')}</p>
        <p>
          <ManagerLinks managers={rememberedManagers()} />
        </p>
        <Button onClick={() => void signedIn()}>{t('retryNow')}</Button>
      </div>
    </main>
  );
}
