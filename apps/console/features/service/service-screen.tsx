'use client';

import clsx from 'clsx';
import { Ellipsis, ImageUp, ListOrdered, Scaling } from 'lucide-react';
import { useRouter, useSearchParams } from 'next/navigation';
import { Suspense } from 'react';
import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import { useDomainsOf } from '../../api/use-domains.ts';
import { AbsentPage, RemovedBanner } from '../../components/cluster/absent.tsx';
import { PortsCell } from '../../components/cluster/service-cells.tsx';
import { useConnection, useIsLoaded, useRows, useSummary } from '../../live/live.tsx';
import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyNamed } from '../../ui/browser/lazy.tsx';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { Button, IconButton, LinkButton } from '../../ui/controls/button.tsx';
import { useShortcuts } from '../../ui/keyboard/keyboard.ts';
import { Page, PageFill, Tabs } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { Menu } from '../../ui/popups/menu.tsx';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { OpenLink } from '../domains/open-link.tsx';
import { ServiceActions, useServiceDialog, useServiceEntries } from '../services/service-actions.tsx';
import { useServiceShell } from '../services/service-shell.ts';
import { ServiceOverview } from './service-overview.tsx';

const LogViewer = lazyNamed(async () => (await import('../../components/logs/log-viewer.tsx')).LogViewer);
const ServiceConfig = lazyNamed(async () => (await import('./service-config.tsx')).ServiceConfig);
const EventsTab = lazyNamed(async () => (await import('../history/events-tab.tsx')).EventsTab);
const TasksTab = lazyNamed(async () => (await import('../../components/tasks/tasks-table.tsx')).TasksTab);
const ServiceVersions = lazyNamed(async () => (await import('./service-versions.tsx')).ServiceVersions);
const ServiceYaml = lazyNamed(async () => (await import('./service-yaml.tsx')).ServiceYaml);

const UsageCharts = lazyNamed(async () => (await import('../usage/usage-charts.tsx')).UsageCharts);

const TABS = ['overview', 'tasks', 'logs', 'metrics', 'versions', 'config', 'yaml', 'events'] as const;
type TabKey = (typeof TABS)[number];

/** Task events carry their service's name. A stack or node can have the same name, so filter by kind. */
const EVENT_KINDS = ['service', 'task'];

export function ServiceScreen() {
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
  const tab = TABS.find((key) => key === search.get('tab')) ?? 'overview';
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
      aside={
        <span className="flex flex-wrap items-center gap-x-4 gap-y-1">
          <StateBadge state={summary.state} />
          <PortsCell service={service} />
        </span>
      }
      actions={
        isGone ? null : (
          <>
            <OpenLink domains={domains.data} />
            <HeaderActions service={service} />
          </>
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
        <Suspense fallback={<Loading />}>
          {tab === 'overview' ? (
            <ServiceOverview service={service} summary={summary} domains={domains} isRemoved={isGone} />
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
          {tab === 'metrics' ? (
            <div className="px-4 py-4 sm:px-6">
              <UsageCharts of={{ service: service.id }} />
            </div>
          ) : null}
          {tab === 'versions' ? <ServiceVersions key={service.id} service={service} /> : null}
          {tab === 'config' ? <ServiceConfig service={service} /> : null}
          {tab === 'yaml' ? <ServiceYaml key={service.id} service={service} /> : null}
          {tab === 'events' ? (
            <EventsTab of={{ target: name, kind: EVENT_KINDS }} empty={t('noEvents')} />
          ) : null}
        </Suspense>
      </div>
    </Page>
  );
}

function HeaderActions({ service }: { readonly service: ServiceRow }) {
  const s = useTranslations('services');
  const router = useRouter();
  const { image, scale, edit, pull, restart, rollback, run, remove } = useServiceEntries(service);
  const { name } = service.spec;
  const versions = {
    key: 'versions',
    label: s('versions'),
    icon: <ListOrdered size={14} />,
    onSelect: () => router.push(routes.service({ name, tab: 'versions' })),
  };
  return (
    <>
      <Button
        icon={<ImageUp size={14} strokeWidth={1.75} />}
        blocked={image.blocked}
        onClick={image.onSelect}
      >
        {image.label}
      </Button>
      <Button
        icon={<Scaling size={14} strokeWidth={1.75} />}
        blocked={scale.blocked}
        onClick={scale.onSelect}
      >
        {scale.label}
      </Button>
      <Menu
        trigger={
          <IconButton label={s('actionsOf', { name })} tone="plain">
            <Ellipsis size={16} />
          </IconButton>
        }
        entries={[edit, run, pull, restart, rollback, versions, 'line', remove]}
      />
    </>
  );
}
