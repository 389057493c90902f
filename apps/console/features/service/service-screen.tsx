'use client';

import clsx from 'clsx';
import { useRouter, useSearchParams } from 'next/navigation';
import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import { useDomainsOf } from '../../api/use-domains.ts';
import { AbsentPage, RemovedBanner } from '../../components/cluster/absent.tsx';
import { useConnection, useIsLoaded, useRows, useSummary } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed, usePreload } from '../../ui/browser/lazy.tsx';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { LinkButton } from '../../ui/controls/button.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { Page, PageFill, Tabs } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { ServiceActions, useServiceDialog } from '../services/service-actions.tsx';
import { useServiceShell } from '../services/service-shell.ts';
import { HeaderActions } from './header-actions.tsx';
import { OVERVIEW_PANELS, ServiceOverview } from './overview/service-overview.tsx';

const LogViewer = lazyNamed(async () => (await import('../../components/logs/log-viewer.tsx')).LogViewer);
const ServiceConfig = lazyNamed(async () => (await import('./service-config.tsx')).ServiceConfig);
const EventsTab = lazyNamed(async () => (await import('../history/events-tab.tsx')).EventsTab);
const TasksTab = lazyNamed(async () => (await import('../../components/tasks/tasks-table.tsx')).TasksTab);
const ServiceVersions = lazyNamed(async () => (await import('./service-versions.tsx')).ServiceVersions);
const ServiceDeployments = lazyNamed(
  async () => (await import('./service-deployments.tsx')).ServiceDeployments,
);
const ServiceYaml = lazyNamed(async () => (await import('./service-yaml.tsx')).ServiceYaml);
const ServiceMetrics = lazyNamed(async () => (await import('./service-metrics.tsx')).ServiceMetrics);

const TABS = [
  'overview',
  'tasks',
  'logs',
  'metrics',
  'revisions',
  'config',
  'yaml',
  'events',
  'deployments',
] as const;
type TabKey = (typeof TABS)[number];

/** Task events carry their service's name. A stack or node can have the same name, so filter by kind. */
const EVENT_KINDS = ['service', 'task'];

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
  // Releases up to 0.2.0 link to the revisions as `versions`.
  const requested = search.get('tab') === 'versions' ? 'revisions' : search.get('tab');
  const tab = TABS.find((key) => key === requested) ?? 'overview';
  const isLoaded = useIsLoaded();
  const found = useRows('services').find(({ id, spec }) => spec.name === name || id === name);
  const service = useLastKnown(found, name);
  const summary = useSummary(service);
  const s = useTranslations('services');
  const crumbs = [{ label: s('title'), href: routes.services() }];
  if (!isLoaded || service === undefined || summary === undefined) {
    return (
      <AbsentPage
        title={name}
        crumbs={crumbs}
        message={t('unknown', { name })}
        hint={t('unknownText')}
        back={{ label: t('toList'), href: routes.services() }}
        logsHref={routes.endedTasks({ service: name })}
      />
    );
  }
  return <ServicePage service={service} summary={summary} tab={tab} isGone={found === undefined} />;
}

interface ServicePageProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
  readonly tab: TabKey;
  readonly isGone: boolean;
}

function ServicePage({ service, summary, tab, isGone }: ServicePageProps) {
  const t = useTranslations('service');
  const s = useTranslations('services');
  const { name } = service.spec;
  const openDialog = useServiceDialog();
  const openShell = useServiceShell();
  const router = useRouter();
  const { freshness } = useConnection();
  const domains = useDomainsOf(isGone ? [] : [service]);
  const tabs = TABS.map((key) => ({
    key,
    label: t(`tabs.${key}`),
    href: routes.service({ name, tab: key === 'overview' ? '' : key }),
  }));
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
      crumbs={[{ label: s('title'), href: routes.services() }]}
      aside={<StateBadge state={summary.state} />}
      actions={isGone ? null : <HeaderActions service={service} domains={domains.data} />}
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
        <LazyBoundary fallback={<Loading />}>
          {tab === 'overview' ? (
            <ServiceOverview
              key={service.id}
              service={service}
              summary={summary}
              domains={domains}
              isRemoved={isGone}
            />
          ) : null}
          {tab === 'tasks' ? <TasksTab by="service" id={service.id} label={t('tabs.tasks')} /> : null}
          {tab === 'logs' ? (
            <PageFill>
              <LogViewer
                select={{ services: [service.id], previous: true }}
                name={name}
                endedHref={routes.endedTasks({ service: name })}
              />
            </PageFill>
          ) : null}
          {tab === 'metrics' ? <ServiceMetrics service={service} summary={summary} /> : null}
          {tab === 'revisions' ? <ServiceVersions key={service.id} service={service} /> : null}
          {tab === 'deployments' ? <ServiceDeployments key={service.id} service={service} /> : null}
          {tab === 'config' ? <ServiceConfig service={service} /> : null}
          {tab === 'yaml' ? <ServiceYaml key={service.id} service={service} /> : null}
          {tab === 'events' ? (
            <EventsTab of={{ target: name, kind: EVENT_KINDS }} empty={t('noEvents')} />
          ) : null}
        </LazyBoundary>
      </div>
    </Page>
  );
}
