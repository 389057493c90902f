'use client';

import { Plus, ServerCog } from 'lucide-react';
import { Suspense } from 'react';
import { useTranslations } from 'use-intl';

import { faultTolerance, problemsOf, verdictOf } from '@skep/reasons';

import { EventLines } from '../../components/events/event-line.tsx';
import { useEvents } from '../../components/events/use-events.ts';
import { useCluster, useIsLoaded } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { lazyNamed } from '../../ui/browser/lazy.tsx';
import { LinkButton } from '../../ui/controls/button.tsx';
import { EntityLink, Page } from '../../ui/layout/page.tsx';
import { Panel } from '../../ui/layout/panel.tsx';
import { Empty, Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useCan } from '../session/session.tsx';
import { ClusterGauges } from './cluster-gauges.tsx';
import { NodeTiles } from './node-tiles.tsx';
import { ProblemList } from './problem-list.tsx';
import { Rollouts, rollingOut } from './rollouts.tsx';

/** Far more than are shown, because a crash loop collapses to one line but can produce hundreds of events. */
const EVENTS_LIMIT = 300;
const REFRESH_MS = 5_000;
const LINES = 14;

function RecentEvents() {
  const t = useTranslations('overview');
  const { data, error } = useEvents({ limit: EVENTS_LIMIT, refreshMs: REFRESH_MS });
  if (data === undefined) {
    return error === undefined ? (
      <div className="h-24" />
    ) : (
      <div className="p-3">
        <InlineProblem error={error} />
      </div>
    );
  }
  if (data.items.length === 0) {
    return <p className="px-4 py-6 text-muted">{t('noEvents')}</p>;
  }
  return (
    <>
      <ul className="py-1.5">
        <EventLines events={data.items} maxLines={LINES} />
      </ul>
      <p className="border-t border-line/60 px-4 py-2">
        <EntityLink href={routes.events()}>{t('allEvents')}</EntityLink>
      </p>
    </>
  );
}

const RecoveryNotice = lazyNamed(async () => (await import('../volumes/recovery-notice.tsx')).RecoveryNotice);
const UsageCharts = lazyNamed(async () => (await import('../usage/usage-charts.tsx')).UsageCharts);

/** Page that shows the cluster's health, problems, running updates and recent events. */
export function OverviewScreen() {
  const t = useTranslations('overview');
  const shell = useTranslations('shell');
  const isLoaded = useIsLoaded();
  const cluster = useCluster();
  const canDeploy = useCan('service.write');
  const canJoin = useCan('joinToken.read');
  const canSeeUsage = useCan('cluster.read');
  const canSeeVolumes = useCan('node.read');
  const verdict = verdictOf(cluster);
  const problems = problemsOf(cluster);
  const rollouts = rollingOut(cluster.services);
  const { tolerance, managers } = faultTolerance(cluster.nodes);
  const headline = !isLoaded
    ? t('title')
    : verdict.servicesDown + verdict.servicesDegraded + verdict.nodesDown === 0 && cluster.quorum
      ? t('allHealthy', { services: verdict.services, nodes: verdict.nodes })
      : [
          cluster.quorum ? '' : t('noQuorum'),
          verdict.servicesDown > 0 ? t('servicesDown', { count: verdict.servicesDown }) : '',
          verdict.servicesDegraded > 0 ? t('servicesDegraded', { count: verdict.servicesDegraded }) : '',
          verdict.nodesDown > 0 ? t('nodesDown', { count: verdict.nodesDown }) : '',
        ]
          .filter((part) => part !== '')
          .join(', ');
  return (
    <Page
      title={t('title')}
      heading={headline}
      actions={
        <>
          {canJoin ? (
            <LinkButton href={routes.addNode()} icon={<ServerCog size={16} strokeWidth={1.75} />}>
              {t('addNode')}
            </LinkButton>
          ) : null}
          {canDeploy ? (
            <LinkButton href={routes.deploy()} tone="primary" icon={<Plus size={16} />}>
              {t('deploy')}
            </LinkButton>
          ) : null}
        </>
      }
    >
      {isLoaded ? (
        <div className="space-y-4 px-4 sm:px-6">
          {canSeeVolumes ? (
            <Suspense>
              <RecoveryNotice />
            </Suspense>
          ) : null}
          <ClusterGauges cluster={cluster} tolerance={tolerance} managers={managers} />
          <div className="grid items-start gap-4 lg:grid-cols-[minmax(0,3fr)_minmax(0,2fr)]">
            <div className="min-w-0 space-y-4">
              <Panel title={t('attention')} isFlush>
                <ProblemList problems={problems} />
              </Panel>
              <Panel
                title={t('nodes')}
                actions={<LinkButton href={routes.map()}>{shell('entries.map')}</LinkButton>}
                isFlush
                className="overflow-hidden"
              >
                <NodeTiles nodes={cluster.nodes} />
              </Panel>
            </div>
            <div className="min-w-0 space-y-4">
              <Panel title={t('inProgress')} isFlush>
                <Rollouts rollouts={rollouts} />
              </Panel>
              <Panel title={t('events')} isFlush>
                <RecentEvents />
              </Panel>
            </div>
          </div>
          {cluster.services.length === 0 ? (
            <Panel>
              <Empty
                title={t('emptyTitle')}
                command="swarm service create --name hello --publish 8080:80 nginx:alpine"
              >
                {t('emptyText')}
              </Empty>
            </Panel>
          ) : null}
          {canSeeUsage ? (
            <Suspense fallback={<Loading />}>
              <UsageCharts of={{}} />
            </Suspense>
          ) : null}
        </div>
      ) : (
        <Loading />
      )}
    </Page>
  );
}
