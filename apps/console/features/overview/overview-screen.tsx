'use client';

import { ServerCog } from 'lucide-react';
import { useRouter, useSearchParams } from 'next/navigation';
import { useEffect } from 'react';
import { useTranslations } from 'use-intl';

import { ALL_PROJECTS } from '@skep/model/project-names';
import { faultTolerance } from '@skep/reasons';

import { useProjectSelection } from '../../api/project.ts';
import { useUpgrade } from '../../api/use-upgrade.ts';
import { MoreFindings } from '../../components/cluster/findings.tsx';
import { EventLines } from '../../components/events/event-line.tsx';
import { useEvents } from '../../components/events/use-events.ts';
import { needsExplanation } from '../../live/health.ts';
import { useIsLoaded, useRows, useSummaries } from '../../live/live.tsx';
import type { SummarisedService } from '../../live/summaries.ts';
import { useHealth } from '../../live/use-health.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed, lazyPanel, usePreload } from '../../ui/browser/lazy.tsx';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { DeployMenu } from '../deploy/deploy-menu.tsx';
import { FindingList } from '../health/finding-list.tsx';
import { HealthHeadline, HealthNotice } from '../health/health-summary.tsx';
import { PartialTasks } from '../session/partial-tasks.tsx';
import { useCan } from '../session/session.tsx';
import { isUpgradeActive } from '../upgrade/upgrade-state.ts';
import { ClusterGauges } from './cluster-gauges.tsx';
import { FirstDeployment } from './first-deployment.tsx';
import { NodeTiles } from './node-tiles.tsx';
import { Rollouts } from './rollouts.tsx';
import { ScrollPanel } from './scroll-panel.tsx';
import { ServiceList } from './service-list.tsx';

/** Far more than are shown, because a crash loop collapses to one line but can produce hundreds of events. */
const EVENTS_LIMIT = 300;
const REFRESH_MS = 5_000;
const LINES = 14;
const PROBLEMS_MAX = 50;
/** More problems leave no space for the list of services. */
const PROBLEMS_BESIDE_SERVICES = 3;
/** Size containment keeps long lists from stretching the page, so they scroll inside their panels. */
const COLUMN = 'flex flex-col gap-4 lg:contain-size';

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
    <ul className="py-1.5">
      <EventLines events={data.items} maxLines={LINES} />
    </ul>
  );
}

const RecoveryNotice = lazyNamed(async () => (await import('../volumes/recovery-notice.tsx')).RecoveryNotice);
const UsageCharts = lazyPanel(async () => (await import('../usage/usage-charts.tsx')).UsageCharts);
const PANELS = [UsageCharts];

/** Shows the problems, the updates in progress and the recent events. Services fill the space that problems leave. */
function Activity({ services }: { readonly services: readonly SummarisedService[] }) {
  const t = useTranslations('overview');
  const problems = useHealth().findings.filter((each) => each.severity !== 'info' && needsExplanation(each));
  const rollouts = services.filter(({ isProgressing }) => isProgressing);
  const latest = useUpgrade().data?.upgrade;
  const upgrade = isUpgradeActive(latest) ? latest : undefined;
  const hasServices = services.length > 0;
  if (!hasServices && problems.length === 0 && upgrade === undefined) {
    return null;
  }
  const listsServices = hasServices && problems.length <= PROBLEMS_BESIDE_SERVICES;
  return (
    <div className="grid flex-1 grid-cols-1 gap-4 lg:min-h-56 lg:grid-cols-3">
      <div className={`${COLUMN} lg:col-span-2`}>
        {problems.length === 0 ? null : (
          <ScrollPanel
            title={t('attention')}
            count={problems.length}
            actions={<MoreLink href={routes.health()}>{t('allChecks')}</MoreLink>}
            className={listsServices ? '' : 'grow'}
          >
            <FindingList findings={problems.slice(0, PROBLEMS_MAX)} />
            <MoreFindings count={problems.length - PROBLEMS_MAX} />
          </ScrollPanel>
        )}
        {listsServices ? (
          <ScrollPanel
            title={t('newestServices')}
            actions={<MoreLink href={routes.services()}>{t('allServices')}</MoreLink>}
            className="lg:min-h-28 lg:flex-1"
          >
            <ServiceList services={services} />
          </ScrollPanel>
        ) : null}
      </div>
      <div className={COLUMN}>
        {rollouts.length === 0 && upgrade === undefined ? null : (
          <ScrollPanel title={t('inProgress')} className="lg:max-h-1/2">
            <Rollouts rollouts={rollouts} upgrade={upgrade} />
          </ScrollPanel>
        )}
        <ScrollPanel
          title={t('events')}
          actions={<MoreLink href={routes.events()}>{t('allEvents')}</MoreLink>}
          className="lg:flex-1"
        >
          <RecentEvents />
        </ScrollPanel>
      </div>
    </div>
  );
}

function MoreLink({ href, children }: { readonly href: string; readonly children: string }) {
  return (
    <LinkButton href={href} tone="ghost">
      {children}
    </LinkButton>
  );
}

/** Up to 0.2.0, the overview had the charts of the Metrics page, and their time range was in its address. */
function useRangeRedirect(): void {
  const router = useRouter();
  const range = useSearchParams().get('range');
  useEffect(() => {
    if (range !== null) {
      router.replace(routes.usage({ range }));
    }
  }, [range, router]);
}

/** Page that shows the cluster's health, problems, running updates and recent events. On a desktop it fits the window. */
export function OverviewScreen() {
  const t = useTranslations('overview');
  const shell = useTranslations('shell');
  const isLoaded = useIsLoaded();
  const nodes = useRows('nodes');
  const services = useSummaries();
  const canJoin = useCan('joinToken.read');
  const canSeeUsage = useCan('cluster.read');
  const canSeeVolumes = useCan('node.read');
  const { tolerance, managers } = faultTolerance(nodes);
  const { scope, hasProjects } = useProjectSelection();
  const healthyText =
    hasProjects && scope !== ALL_PROJECTS
      ? t('projectHealthy', { services: services.length, name: scope })
      : t('allHealthy', { services: services.length, nodes: nodes.length });
  useRangeRedirect();
  usePreload(PANELS);
  return (
    <Page
      title={t('title')}
      heading={isLoaded ? <HealthHeadline healthyText={healthyText} /> : undefined}
      actions={
        <>
          {canJoin ? (
            <LinkButton href={routes.addNode()} icon={<ServerCog size={16} strokeWidth={1.75} />}>
              {t('addNode')}
            </LinkButton>
          ) : null}
          <DeployMenu />
        </>
      }
    >
      {isLoaded ? (
        // The negative margin halves the page's bottom padding.
        <div className="-mb-4 flex flex-1 flex-col gap-4 px-4 sm:px-6">
          <HealthNotice />
          {canSeeVolumes ? (
            <LazyBoundary>
              <RecoveryNotice />
            </LazyBoundary>
          ) : null}
          {services.length === 0 ? <FirstDeployment /> : null}
          <ClusterGauges nodes={nodes} services={services} tolerance={tolerance} managers={managers} />
          <PartialTasks className="-my-2" />
          <Activity services={services} />
          <div className="grid grid-cols-1 gap-4 lg:min-h-68 lg:grid-cols-3">
            {canSeeUsage ? (
              <div className="lg:col-span-2">
                <LazyBoundary fallback={<Loading rows={6} />}>
                  <UsageCharts of={{}} isCompact />
                </LazyBoundary>
              </div>
            ) : null}
            <ScrollPanel
              title={t('nodes')}
              actions={<MoreLink href={routes.map()}>{shell('entries.map')}</MoreLink>}
              className="only:col-span-full lg:contain-size"
            >
              <NodeTiles nodes={nodes} />
            </ScrollPanel>
          </div>
        </div>
      ) : (
        <Loading />
      )}
    </Page>
  );
}
