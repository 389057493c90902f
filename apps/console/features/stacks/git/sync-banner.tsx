'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { StackGitView } from '@skep/contract';

import { ServerText } from '../../../ui/controls/problem-scope.tsx';
import { RelTime } from '../../../ui/format/quantity.tsx';
import { Banner } from '../../../ui/layout/panel.tsx';

export const SHORT_COMMIT = 10;

interface SyncBannerProps {
  readonly commit: StackGitView['commit'];
  readonly actions?: ReactNode;
}

/** Banner for a sync that is building images. */
export function SyncBanner({ commit, actions }: SyncBannerProps) {
  const t = useTranslations('stackGit');
  return (
    <Banner tone="go" role="status" actions={actions}>
      <p className="font-semibold break-words">
        {t('building', { commit: commit.id.slice(0, SHORT_COMMIT), subject: commit.subject })}
      </p>
      <p className="text-muted">{t('buildingText')}</p>
    </Banner>
  );
}

interface SyncErrorBannerProps {
  readonly error: NonNullable<StackGitView['error']>;
  readonly actions: ReactNode;
}

/** Banner for the error of the last sync. */
export function SyncErrorBanner({ error, actions }: SyncErrorBannerProps) {
  const t = useTranslations('stackGit');
  return (
    <Banner tone="bad" role="alert" actions={actions}>
      <p className="font-semibold">{t('syncFailed')}</p>
      <p className="break-words whitespace-pre-line">
        <ServerText text={error.message} />
      </p>
      <p className="text-xs text-muted">
        {t('detected')} <RelTime atMs={error.sinceMs} />
      </p>
    </Banner>
  );
}
