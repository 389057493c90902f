'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import { useIsLoaded } from '../../live/live.tsx';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Page, type Crumb } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { Empty, Loading } from '../../ui/layout/states.tsx';

interface AbsentPageProps {
  readonly title: string;
  readonly crumbs?: readonly Crumb[];
  readonly message: string;
  readonly hint: string;
  /** The link to the list of such objects. */
  readonly back: Crumb;
  /** The link to the object's retained logs. */
  readonly logsHref?: string;
}

/** A detail page without its object: a skeleton until the cluster state has loaded, then "not found". */
export function AbsentPage({ title, crumbs = [], message, hint, back, logsHref }: AbsentPageProps) {
  const t = useTranslations('logs');
  const isLoaded = useIsLoaded();
  return (
    <Page title={title} crumbs={crumbs}>
      {isLoaded ? (
        <Empty
          title={message}
          action={
            <span className="flex flex-wrap gap-2">
              <LinkButton href={back.href}>{back.label}</LinkButton>
              {logsHref === undefined ? null : <LinkButton href={logsHref}>{t('showRetained')}</LinkButton>}
            </span>
          }
        >
          {hint}
        </Empty>
      ) : (
        <Loading />
      )}
    </Page>
  );
}

/** Marks a detail page whose object was removed while the page was open. */
export function RemovedBanner({ name, actions }: { readonly name: string; readonly actions?: ReactNode }) {
  const t = useTranslations('common');
  return (
    <Banner tone="off" role="status" actions={actions}>
      {t('removed', { name })}
    </Banner>
  );
}
