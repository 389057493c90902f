'use client';

import clsx from 'clsx';
import { useRouter, useSearchParams } from 'next/navigation';
import { useTranslations } from 'use-intl';

import { isRollbackRollout, rollbackTarget } from '@skep/model/service-revisions';
import type { ServiceSummary } from '@skep/reasons';

import { useDomainsOf } from '../../api/use-domains.ts';
import { AbsentPage, RemovedBanner } from '../../components/cluster/absent.tsx';
import { useConnection, useIsLoaded, useRows, useSummary } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { useCrumbs } from '../../navigation/crumbs.ts';
import { routes } from '../../navigation/routes.ts';
import { usePreload } from '../../ui/browser/lazy.tsx';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { PageActions } from '../../ui/layout/page-actions.tsx';
import { Page, Tabs } from '../../ui/layout/page.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { ServiceActions, useServiceDialog, useServiceEntries } from '../services/service-actions.tsx';
import { useServiceShell } from '../services/service-shell.ts';
import { OVERVIEW_PANELS, ServiceOverview } from './overview/service-overview.tsx';
import { ServiceTabBody, useServiceTabs } from './service-tabs.tsx';

export function ServiceScreen() {
  usePreload(OVERVIEW_PANELS);
  return (
    <ServiceActions>
      <ServiceLookup />
    </ServiceActions>
  );
}

function ServiceLookup() {
  const t = useTranslations('service');
  const search = useSearchParams();
  const name = search.get('name') ?? '';
  const isLoaded = useIsLoaded();
  const found = useRows('services').find(({ id, spec }) => spec.name === name || id === name);
  const service = useLastKnown(found, name);
  const summary = useSummary(service);
  const crumbs = useCrumbs();
  if (!isLoaded || service === undefined || summary === undefined) {
    return (
      <AbsentPage
        title={name}
        crumbs={crumbs}
        message={t('unknown', { name })}
        hint={t('unknownText')}
        back={crumbs[0]}
        logsHref={routes.endedTasks({ service: name })}
      />
    );
  }
  return <ServicePage service={service} summary={summary} isGone={found === undefined} />;
}

interface ServicePageProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
  readonly isGone: boolean;
}

function ServicePage({ service, summary, isGone }: ServicePageProps) {
  const t = useTranslations('service');
  const s = useTranslations('services');
  const { name } = service.spec;
  const openDialog = useServiceDialog();
  const openShell = useServiceShell();
  const crumbs = useCrumbs(summary.stack);
  const { image, scale, edit, pull, restart, rollback, run, remove } = useServiceEntries(service);
  // A revision that has not proved itself is the likely cause of a problem. A rollback does not fix other causes.
  const isFailedRelease =
    service.lastGood !== undefined &&
    ['bad', 'warn'].includes(summary.state.family) &&
    !isRollbackRollout(service) &&
    rollbackTarget(service) !== undefined;
  const router = useRouter();
  const { freshness } = useConnection();
  const domains = useDomainsOf(isGone ? [] : [service]);
  const { tab, tabs } = useServiceTabs(service);
  useShortcuts({
    s: () => openDialog('scale', service),
    '+': () => openDialog('scale', service),
    '-': () => openDialog('scale', service),
    r: () => openDialog('restart', service),
    b: () => openDialog('rollback', service),
    e: () => router.push(routes.deploy({ service: name })),
    x: () => openShell(summary),
    ...Object.fromEntries(
      tabs.map(({ href }, index) => [
        String(index + 1),
        () => document.querySelector<HTMLAnchorElement>(`a[href="${href}"]`)?.click(),
      ]),
    ),
  });
  return (
    <Page
      title={name}
      crumbs={crumbs}
      aside={<StateBadge state={summary.state} />}
      actions={
        isGone ? null : (
          <PageActions
            label={s('actionsOf', { name })}
            primary={isFailedRelease ? rollback : image}
            entries={[image, edit, scale, restart, rollback, 'line', run, pull, 'line', remove]}
          />
        )
      }
      tabs={<Tabs tabs={tabs} current={tab} label={t('tabsLabel')} />}
    >
      {isGone ? (
        <div className="px-4 pt-4 sm:px-6">
          <RemovedBanner
            name={name}
            actions={<LinkButton href={routes.services()}>{t('toList')}</LinkButton>}
          />
        </div>
      ) : null}
      <div
        className={clsx('flex min-h-0 flex-1 flex-col', (isGone || freshness === 'offline') && 'opacity-70')}
      >
        <ServiceTabBody
          service={service}
          summary={summary}
          overview={
            <ServiceOverview
              key={service.id}
              service={service}
              summary={summary}
              domains={domains}
              isRemoved={isGone}
            />
          }
        />
      </div>
    </Page>
  );
}
