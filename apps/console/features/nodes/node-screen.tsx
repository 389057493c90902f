'use client';

import { useSearchParams } from 'next/navigation';
import { useMemo } from 'react';
import { useTranslations } from 'use-intl';

import { systemReservedOn } from '@skep/model/system-reserved';
import { isEnded } from '@skep/reasons';

import { AbsentPage, RemovedBanner } from '../../components/cluster/absent.tsx';
import { FindingBanners } from '../../components/cluster/findings.tsx';
import { NodeBadge } from '../../components/cluster/node-badge.tsx';
import { useIsLoaded, useRows, useTasksOf } from '../../live/live.tsx';
import { findNode, nodeName, nodeRef, type NodeRow } from '../../live/rows.ts';
import { useHealthOf } from '../../live/use-health.ts';
import { routes } from '../../navigation/routes.ts';
import { LazyBoundary, lazyNamed } from '../../ui/browser/lazy.tsx';
import { useLastKnown } from '../../ui/browser/use-last-known.ts';
import { CopyId } from '../../ui/controls/copy.tsx';
import { Bytes, Cpus, RelTime, DateTime } from '../../ui/format/quantity.tsx';
import { EntityLink, Page, Tabs } from '../../ui/layout/page.tsx';
import { Fact, FactsPanel } from '../../ui/layout/panel.tsx';
import { Loading } from '../../ui/layout/states.tsx';
import { NodeActions, NodePageActions, RoleName, useLinkedDrain } from './node-actions.tsx';
import { NodeDiskUsage } from './node-disk-usage.tsx';
import { NodeLabels } from './node-labels.tsx';
import { NodeUsageGauges } from './node-usage-gauges.tsx';

const TasksTab = lazyNamed(async () => (await import('../../components/tasks/tasks-table.tsx')).TasksTab);
const EventsTab = lazyNamed(async () => (await import('../history/events-tab.tsx')).EventsTab);
const NodeVolumes = lazyNamed(async () => (await import('../volumes/node-volumes.tsx')).NodeVolumes);
const UsageCharts = lazyNamed(async () => (await import('../usage/usage-charts.tsx')).UsageCharts);

const TABS = ['overview', 'tasks', 'metrics', 'events'] as const;

export function NodeScreen() {
  return (
    <NodeActions>
      <NodeLookup />
    </NodeActions>
  );
}

function NodeLookup() {
  const t = useTranslations('nodes');
  const search = useSearchParams();
  const name = search.get('name') ?? '';
  const nodes = useRows('nodes');
  const isLoaded = useIsLoaded();
  const id = search.get('id') ?? '';
  const found = useMemo(() => findNode(nodes, name, id), [nodes, name, id]);
  const node = useLastKnown(found, `${name}/${id}`);
  const crumbs = [{ label: t('title'), href: routes.nodes() }];
  if (!isLoaded || node === undefined) {
    return (
      <AbsentPage
        title={name}
        crumbs={crumbs}
        message={t('unknown', { name })}
        hint={t('unknownText')}
        back={{ label: t('toList'), href: routes.nodes() }}
      />
    );
  }
  return (
    <NodePage
      node={node}
      isGone={found === undefined}
      tab={TABS.find((key) => key === search.get('tab')) ?? 'overview'}
    />
  );
}

interface NodePageProps {
  readonly node: NodeRow;
  readonly isGone: boolean;
  readonly tab: (typeof TABS)[number];
}

function NodePage({ node, isGone, tab }: NodePageProps) {
  const t = useTranslations('nodes');
  const nodes = useRows('nodes');
  const name = nodeName(node);
  const tasks = useTasksOf('node', node.id);
  const running = tasks.filter((task) => !isEnded(task)).length;
  useLinkedDrain(node);
  return (
    <Page
      title={name}
      crumbs={[{ label: t('title'), href: routes.nodes() }]}
      aside={
        <span className="flex items-center gap-4">
          <NodeBadge node={node} />
          <span className="flex text-muted">
            <RoleName node={node} />
          </span>
        </span>
      }
      actions={
        isGone ? null : (
          <NodePageActions node={node} logsHref={routes.logs({ nodes: nodeRef(node, nodes) })} />
        )
      }
      tabs={
        <Tabs
          label={t('tabsLabel')}
          current={tab}
          tabs={TABS.map((key) => ({
            key,
            label: t(`tabs.${key}`),
            href: routes.node({ name, id: node.id, ...(key === 'overview' ? {} : { tab: key }) }),
            ...(key === 'tasks' ? { count: running } : {}),
          }))}
        />
      }
    >
      {isGone ? (
        <div className="px-4 pt-4 sm:px-6">
          <RemovedBanner name={name} />
        </div>
      ) : null}
      {tab === 'tasks' ? (
        <LazyBoundary fallback={<Loading />}>
          <TasksTab by="node" id={node.id} label={t('tabs.tasks')} />
        </LazyBoundary>
      ) : null}
      {tab === 'metrics' ? (
        <div className="px-4 py-4 sm:px-6">
          <LazyBoundary fallback={<Loading />}>
            <UsageCharts of={{ node: node.id }} />
          </LazyBoundary>
        </div>
      ) : null}
      {tab === 'events' ? (
        <LazyBoundary fallback={<Loading />}>
          <EventsTab of={{ node: node.id }} empty={t('noEvents')} />
        </LazyBoundary>
      ) : null}
      {tab === 'overview' ? <Overview node={node} /> : null}
    </Page>
  );
}

function SystemReservation({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('nodes');
  const { nanoCpus, memoryBytes } = systemReservedOn(node, useRows('cluster')[0]?.systemReserved);
  return (
    <Fact name={t('systemReserved')}>
      <Cpus nanos={nanoCpus} />, <Bytes value={memoryBytes} />
    </Fact>
  );
}

function Overview({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('nodes');
  const shell = useTranslations('shell');
  const { findings } = useHealthOf('node', node.id);
  const isOffline = node.status.state === 'down' || node.status.state === 'disconnected';
  return (
    <div className="space-y-4 px-4 py-4 sm:px-6">
      <FindingBanners findings={findings} />
      <LazyBoundary>
        <NodeVolumes nodeId={node.id} />
      </LazyBoundary>
      {isOffline ? null : <NodeUsageGauges node={node} />}
      <div className="grid items-start gap-4 lg:grid-cols-2">
        <FactsPanel title={t('host')}>
          <Fact name={t('id')}>
            <CopyId id={node.id} />
          </Fact>
          {isOffline && node.status.message ? <Fact name={t('state')}>{node.status.message}</Fact> : null}
          <Fact name={t('address')}>
            <code>{node.status.addr}</code>
          </Fact>
          <Fact name={t('platform')}>
            {[node.description?.platform.os, node.description?.platform.architecture]
              .filter((part) => part !== undefined)
              .join(' / ')}
          </Fact>
          {node.description === undefined ? null : (
            <>
              <Fact name={t('cpu')}>
                <Cpus nanos={node.description.resources.nanoCpus} />
              </Fact>
              <Fact name={t('memory')}>
                <Bytes value={node.description.resources.memoryBytes} />
              </Fact>
              <SystemReservation node={node} />
              <Fact name={t('version')}>
                <code>{node.description.engine.version}</code>
              </Fact>
              <Fact name={t('volumeDrivers')}>{volumeDriversOf(node.description.engine.plugins)}</Fact>
            </>
          )}
          <Fact name={t('onHost')}>
            <span className="flex flex-wrap gap-x-3 gap-y-1.5">
              {(['containers', 'volumes', 'images'] as const).map((kind) => (
                <EntityLink
                  key={kind}
                  href={routes[kind]({ q: `node:${nodeName(node)}` })}
                  className="font-normal!"
                >
                  {shell(`entries.${kind}`)}
                </EntityLink>
              ))}
            </span>
          </Fact>
          <Fact name={t('joined')}>
            <RelTime atMs={node.createdAtMs} />
          </Fact>
        </FactsPanel>
        <div className="space-y-4">
          <NodeLabels node={node} />
          {isOffline ? null : <NodeDiskUsage nodeId={node.id} />}
          {node.certificate === undefined && node.manager === undefined ? null : (
            <FactsPanel title={t('membership')}>
              {node.manager === undefined ? null : (
                <>
                  <Fact name={t('reachability')}>{t(`reachabilityStates.${node.manager.reachability}`)}</Fact>
                  <Fact name={t('managerAddress')}>
                    <code>{node.manager.addr}</code>
                  </Fact>
                </>
              )}
              {node.certificate === undefined ? null : (
                <>
                  <Fact name={t('certificateExpires')}>
                    <DateTime atMs={node.certificate.expiresAtMs} />
                    <span className="block text-xs text-muted">{t('certificateRenewal')}</span>
                  </Fact>
                  <Fact name={t('fingerprint')}>
                    <code className="break-all">{node.certificate.fingerprint}</code>
                  </Fact>
                </>
              )}
            </FactsPanel>
          )}
        </div>
      </div>
    </div>
  );
}

function volumeDriversOf(plugins: readonly { readonly type: string; readonly name: string }[] = []): string {
  return plugins.flatMap(({ type, name }) => (type === 'Volume' ? name : [])).join(', ');
}
