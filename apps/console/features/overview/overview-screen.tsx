'use client';

import { ServerCog } from 'lucide-react';
import { useRouter, useSearchParams } from 'next/navigation';
import { useEffect } from 'react';
import { useTranslations } from 'use-intl';

import { faultTolerance, verdictOf, type Cluster, type Family, type Glyph } from '@skep/reasons';

import { useUpgrade } from '../../api/use-upgrade.ts';
import { EventLines } from '../../components/events/event-line.tsx';
import { useEvents } from '../../components/events/use-events.ts';
import { useCluster, useIsLoaded, useRows } from '../../live/live.tsx';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed, lazyPanel, usePreload } from '../../ui/browser/lazy.tsx';
import { LinkButton } from '../../ui/controls/button.tsx';
import { Page } from '../../ui/layout/page.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { FAMILY_TEXT, StateGlyph } from '../../ui/status/state-glyph.tsx';
import { DeployMenu } from '../deploy/deploy-menu.tsx';
import { useCan } from '../session/session.tsx';
import { isUpgradeActive } from '../upgrade/upgrade-state.ts';
import { attentionItems } from './attention.ts';
import { ClusterGauges } from './cluster-gauges.tsx';
import { FirstDeployment } from './first-deployment.tsx';
import { NodeTiles } from './node-tiles.tsx';
import { ProblemList } from './problem-list.tsx';
import { Rollouts, rollingOut } from './rollouts.tsx';
import { ScrollPanel } from './scroll-panel.tsx';
import { ServiceList } from './service-list.tsx';

/** Far more than are shown, because a crash loop collapses to one line but can produce hundreds of events. */
const EVENTS_LIMIT = 300;
const REFRESH_MS = 5_000;
const LINES = 14;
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

const VERDICT_GLYPHS: Partial<Record<Family, Glyph>> = { ok: 'complete', warn: 'attention', bad: 'failed' };

/** Shows the cluster's health in one line, with the colour and glyph of its state. */
function Verdict({ cluster }: { readonly cluster: Cluster }) {
  const t = useTranslations('overview');
  const { family, services, nodes, servicesDown, servicesDegraded, nodesDown, nodesDisconnected } =
    verdictOf(cluster);
  const faults = [
    cluster.quorum ? '' : t('noQuorum'),
    servicesDown > 0 ? t('servicesDown', { count: servicesDown }) : '',
    servicesDegraded > 0 ? t('servicesDegraded', { count: servicesDegraded }) : '',
    nodesDown > 0 ? t('nodesDown', { count: nodesDown }) : '',
    nodesDisconnected > 0 ? t('nodesDisconnected', { count: nodesDisconnected }) : '',
  ].filter((part) => part !== '');
  return (
    <span className={`flex gap-2.5 ${FAMILY_TEXT[family]}`}>
      <StateGlyph glyph={VERDICT_GLYPHS[family] ?? 'running'} family={family} size={16} className="mt-2" />
      {faults.length === 0 ? t('allHealthy', { services, nodes }) : faults.join(', ')}
    </span>
  );
}

/** Shows the problems, the updates in progress and the recent events. Services fill the space that problems leave. */
function Activity({ cluster }: { readonly cluster: Cluster }) {
  const t = useTranslations('overview');
  const problems = attentionItems(cluster, useRows('stacks'));
  const rollouts = rollingOut(cluster.services);
  const latest = useUpgrade().data?.upgrade;
  const upgrade = isUpgradeActive(latest) ? latest : undefined;
  const hasServices = cluster.services.length > 0;
  if (!hasServices && problems.length === 0 && upgrade === undefined) {
    return null;
  }
  const listsServices = hasServices && problems.length <= PROBLEMS_BESIDE_SERVICES;
  return (
    <div className="grid flex-1 grid-cols-1 gap-4 lg:min-h-56 lg:grid-cols-3">
      <div className={`${COLUMN} lg:col-span-2`}>
        {problems.length === 0 ? null : (
          <ScrollPanel title={t('attention')} count={problems.length} className={listsServices ? '' : 'grow'}>
            <ProblemList problems={problems} />
          </ScrollPanel>
        )}
        {listsServices ? (
          <ScrollPanel
            title={t('newestServices')}
            actions={<MoreLink href={routes.services()}>{t('allServices')}</MoreLink>}
            className="lg:min-h-28 lg:flex-1"
          >
            <ServiceList services={cluster.services} />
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
  const cluster = useCluster();
  const canJoin = useCan('joinToken.read');
  const canSeeUsage = useCan('cluster.read');
  const canSeeVolumes = useCan('node.read');
  const { tolerance, managers } = faultTolerance(cluster.nodes);
  useRangeRedirect();
  usePreload(PANELS);
  return (
    <Page
      title={t('title')}
      heading={isLoaded ? <Verdict cluster={cluster} /> : undefined}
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
          {canSeeVolumes ? (
            <LazyBoundary>
              <RecoveryNotice />
            </LazyBoundary>
          ) : null}
          {cluster.services.length === 0 ? <FirstDeployment /> : null}
          <ClusterGauges cluster={cluster} tolerance={tolerance} managers={managers} />
          <Activity cluster={cluster} />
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
              <NodeTiles nodes={cluster.nodes} />
            </ScrollPanel>
          </div>
        </div>
      ) : (
        <Loading />
      )}
    </Page>
  );
}
