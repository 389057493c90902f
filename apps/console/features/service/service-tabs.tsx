'use client';

import type { ReactNode } from 'react';
import { useTranslations } from 'use-intl';

import type { ServiceSummary } from '@skep/reasons';

import { isJobMode } from '@skep/model/service-revisions';

import { stackOf, type ServiceRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { PageFill } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { editingTabOf, useApplicationTabs, type ApplicationTabs } from '../editing/application-tabs.tsx';

const ApplicationEditor = lazyNamed(
  async () => (await import('../editing/application-editor.tsx')).ApplicationEditor,
);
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
const ServiceBackups = lazyNamed(async () => (await import('./service-backups.tsx')).ServiceBackups);
const ServiceRedeploy = lazyNamed(
  async () => (await import('./redeploy/service-redeploy.tsx')).ServiceRedeploy,
);

/** Task events carry their service's name. A stack or node can have the same name, so filter by kind. */
const EVENT_KINDS = ['service', 'task'];

/** Returns the tabs of a service, and the one that the URL selects. */
export function useServiceTabs({ spec: { name, mode, task } }: ServiceRow): ApplicationTabs {
  const hasData = task.container.mounts?.some(
    ({ type, readOnly }) => type === 'volume' || (type === 'bind' && readOnly !== true),
  );
  return useApplicationTabs(
    [
      ['overview'],
      ['deployments', 'revisions'],
      ['logs'],
      ['metrics'],
      ['tasks'],
      ['variables'],
      ['domains'],
      [isJobMode(mode) ? 'schedule' : 'scaling'],
      ...(hasData === true ? [['backups'] as const] : []),
      ['config', 'yaml'],
      ['events'],
    ],
    (tab) => routes.service({ name, tab }),
  );
}

interface ServiceTabBodyProps {
  readonly service: ServiceRow;
  readonly summary: ServiceSummary;
  readonly overview: ReactNode;
}

export function ServiceTabBody({ service, summary, overview }: ServiceTabBodyProps) {
  const t = useTranslations('service');
  const e = useTranslations('editing');
  const { name, labels, mode } = service.spec;
  const { tab, view, viewSwitch } = useServiceTabs(service);
  const editingTab = view === 'config' && mode.type === 'replicated' ? view : editingTabOf(tab);
  return (
    <>
      {viewSwitch}
      <LazyBoundary fallback={<Loading />}>
        {view === 'overview' ? overview : null}
        {view === 'tasks' ? <TasksTab by="service" id={service.id} label={e('tabs.tasks')} /> : null}
        {view === 'logs' ? (
          <PageFill>
            <LogViewer
              select={{ services: [service.id], previous: true }}
              name={name}
              endedHref={routes.endedTasks({ service: name })}
            />
          </PageFill>
        ) : null}
        {view === 'metrics' ? <ServiceMetrics service={service} summary={summary} /> : null}
        {view === 'revisions' ? <ServiceVersions key={service.id} service={service} /> : null}
        {view === 'deployments' ? <ServiceDeployments key={service.id} service={service} /> : null}
        {view === 'config' ? <ServiceConfig service={service} /> : null}
        {view === 'config' ? (
          <div className="px-4 empty:hidden sm:px-6">
            <ServiceRedeploy service={service} />
          </div>
        ) : null}
        {view === 'backups' ? <ServiceBackups service={service} /> : null}
        {view === 'yaml' ? <ServiceYaml key={service.id} service={service} /> : null}
        {view === 'events' ? (
          <EventsTab of={{ target: name, kind: EVENT_KINDS }} empty={t('noEvents')} />
        ) : null}
      </LazyBoundary>
      <LazyBoundary fallback={editingTab && <Loading />}>
        <ApplicationEditor key={service.id} stack={stackOf(labels)} service={service} tab={editingTab} />
      </LazyBoundary>
    </>
  );
}
