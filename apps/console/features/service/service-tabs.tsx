'use client';

import { useSearchParams } from 'next/navigation';
import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import type { ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { PageFill, type Tab } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';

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

/** Returns the tabs of a service, and the one that the URL selects. */
export function useServiceTabs(service: ServiceRow): { tab: TabKey; tabs: readonly Tab[] } {
  const t = useTranslations('service');
  const search = useSearchParams();
  const { name } = service.spec;
  // Releases up to 0.2.0 link to the revisions as `versions`.
  const requested = search.get('tab') === 'versions' ? 'revisions' : search.get('tab');
  return {
    tab: TABS.find((key) => key === requested) ?? 'overview',
    tabs: TABS.map((key) => ({
      key,
      label: t(`tabs.${key}`),
      href: routes.service({ name, tab: key === 'overview' ? '' : key }),
    })),
  };
}

interface ServiceTabBodyProps {
  readonly tab: TabKey;
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
  readonly overview: ReactNode;
}

export function ServiceTabBody({ tab, service, summary, overview }: ServiceTabBodyProps) {
  const t = useTranslations('service');
  const { name } = service.spec;
  return (
    <LazyBoundary fallback={<Loading />}>
      {tab === 'overview' ? overview : null}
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
      {tab === 'events' ? <EventsTab of={{ target: name, kind: EVENT_KINDS }} empty={t('noEvents')} /> : null}
    </LazyBoundary>
  );
}
