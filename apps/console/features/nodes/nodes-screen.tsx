'use client';

import { ServerCog } from 'lucide-react';
import { useCallback, useMemo } from 'react';
import { useTranslations } from 'use-intl';

import type { NodeUsage, UsageTrend } from '@skep/contract';
import { compareSeverity, occupiesNode, isHeldNode } from '@skep/reasons';

import { useTrends } from '../../api/use-trends.ts';
import { useNodeUsage, type Usage } from '../../api/use-usage.ts';
import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { findingNote } from '../../components/cluster/findings.tsx';
import { NodeBadge, useNodeState } from '../../components/cluster/node-badge.tsx';
import { stateFilterValues } from '../../components/cluster/state-filter.ts';
import { ShareCell } from '../../components/cluster/usage-gauges.tsx';
import { useIsLoaded, useRows, useTasksOf } from '../../live/live.tsx';
import { nodeName, type NodeRow } from '../../live/rows.ts';
import { useTaskState } from '../../live/task-state.ts';
import { routes } from '../../navigation/routes.ts';
import { Sparkline } from '../../ui/charts/sparkline.tsx';
import { LinkButton } from '../../ui/controls/button.tsx';
import { MutedTime } from '../../ui/format/quantity.tsx';
import { Page } from '../../ui/layout/page.tsx';
import type { FilterFields } from '../../ui/lists/filter.ts';
import { ListScreen } from '../../ui/lists/list-screen.tsx';
import { useFiltered } from '../../ui/lists/use-filtered.ts';
import { SlotBar } from '../../ui/status/slot-bar.tsx';
import { useStateLabel } from '../../ui/status/state-badge.tsx';
import { stateOrder } from '../../ui/status/state-order.ts';
import { DataTable, RowCard, type Column } from '../../ui/table/data-table.tsx';
import { useCan } from '../session/session.tsx';
import { ClusterGauges } from './cluster-gauges.tsx';
import { HoldBanner } from './hold-banner.tsx';
import { NodeActions, NodeMenu, RoleName } from './node-actions.tsx';
import { RebalancePanel } from './rebalance/rebalance-panel.tsx';

export function NodesScreen() {
  return (
    <NodeActions>
      <Nodes />
    </NodeActions>
  );
}

/** Returns -1 for an unknown value, so that it sorts below all known values. */
function shareOf(used: number | undefined, capacity: number | undefined): number {
  return used === undefined || capacity === undefined ? -1 : used / capacity;
}

function useColumns(
  usage: Usage<NodeUsage>,
  trends: ReadonlyMap<string, UsageTrend>,
): readonly Column<NodeRow>[] {
  const t = useTranslations('nodes');
  const stateOf = useNodeState();
  return useMemo(
    () => [
      {
        key: 'state',
        header: t('state'),
        width: '150px',
        cell: (node) => <NodeBadge node={node} />,
        sort: (node) => stateOrder(stateOf(node), nodeName(node)),
      },
      {
        key: 'name',
        header: t('name'),
        cell: (node) => <NodeLink name={nodeName(node)} id={node.id} className="block truncate" />,
        sort: nodeName,
      },
      {
        key: 'role',
        header: t('role'),
        width: '130px',
        cell: (node) => <RoleName node={node} />,
        sort: (node) => `${node.spec.role} ${node.manager?.isLeader === true ? '0' : '1'}`,
      },
      {
        key: 'tasks',
        header: t('tasks'),
        width: '190px',
        cell: (node) => <NodeTasks node={node} />,
      },
      {
        key: 'cpu',
        header: t('cpu'),
        width: '160px',
        hideBelow: 'lg',
        cell: (node) => (
          <span className="flex items-center justify-between gap-2">
            <ShareCell
              name={t('cpu')}
              used={usage.of(node.id)?.usage?.cpusUsed}
              capacity={usage.of(node.id)?.usage?.cpus}
            />
            <Sparkline
              values={trends.get(node.id)?.cpusUsed}
              top={node.description === undefined ? undefined : node.description.resources.nanoCpus / 1e9}
              className="h-4 w-10 shrink-0"
            />
          </span>
        ),
        sort: (node) => shareOf(usage.of(node.id)?.usage?.cpusUsed, usage.of(node.id)?.usage?.cpus),
      },
      ...(['memory', 'disk'] as const).map((key): Column<NodeRow> => {
        const used = ({ id }: NodeRow) => usage.of(id)?.usage?.[`${key}UsedBytes`];
        const capacity = ({ id }: NodeRow) => usage.of(id)?.usage?.[`${key}Bytes`];
        return {
          key,
          header: t(key),
          width: '112px',
          hideBelow: 'lg',
          cell: (node) => <ShareCell name={t(key)} used={used(node)} capacity={capacity(node)} />,
          sort: (node) => shareOf(used(node), capacity(node)),
        };
      }),
      {
        key: 'addr',
        header: t('address'),
        width: '120px',
        hideBelow: 'md',
        cell: (node) => <code>{node.status.addr}</code>,
        sort: (node) => node.status.addr,
      },
      {
        key: 'version',
        header: t('version'),
        width: '90px',
        hideBelow: 'xl',
        cell: (node) => <code className="text-muted">{node.description?.engine.version ?? ''}</code>,
      },
      {
        key: 'since',
        header: t('since'),
        width: '110px',
        hideBelow: 'xl',
        cell: (node) => <MutedTime atMs={node.status.sinceMs ?? node.createdAtMs} />,
        sort: (node) => node.status.sinceMs ?? 0,
      },
    ],
    [t, usage, trends, stateOf],
  );
}

interface NodeTasksProps {
  readonly node: NodeRow;
  /** Shows "3 tasks" instead of "3", where no column header names the number. */
  readonly hasUnit?: boolean;
}

function NodeTasks({ node, hasUnit = false }: NodeTasksProps) {
  const t = useTranslations('nodes');
  const stateOf = useTaskState();
  const tasks = useTasksOf('node', node.id).filter((task) => occupiesNode(task));
  const label = t('tasksHere', { count: tasks.length });
  return (
    <span className="flex items-center gap-2">
      <span aria-hidden="true" className={hasUnit ? 'whitespace-nowrap' : 'min-w-5 figures'}>
        {hasUnit ? label : tasks.length}
      </span>
      <SlotBar
        slots={tasks.map((task) => stateOf(task, node).family)}
        label={label}
        className="w-32 shrink-0"
      />
    </span>
  );
}

const FACETS = ['state', 'role'];

function Nodes() {
  const t = useTranslations('nodes');
  const isLoaded = useIsLoaded();
  const nodes = useRows('nodes');
  const label = useStateLabel();
  const stateOf = useNodeState();
  const canJoin = useCan('joinToken.read');
  const columns = useColumns(useNodeUsage(), useTrends('nodes', useCan('cluster.read')));
  const fieldsOf = useCallback(
    (node: NodeRow): FilterFields => ({
      name: nodeName(node),
      state: [
        ...stateFilterValues(stateOf(node), label(stateOf(node))),
        ...(node.spec.availability === 'drain' ? ['draining', 'drained'] : []),
      ],
      role: node.spec.role,
      addr: node.status.addr,
      label: Object.entries(node.spec.labels ?? {}).map(([key, value]) => `${key}=${value}`),
    }),
    [label, stateOf],
  );
  const list = useFiltered(nodes, fieldsOf, FACETS);
  const shown = useMemo(
    () =>
      list.shown.toSorted(
        (a, b) =>
          compareSeverity(stateOf(a).family, stateOf(b).family) || (nodeName(a) < nodeName(b) ? -1 : 1),
      ),
    [list.shown, stateOf],
  );
  // The banner explains the hold.
  const noteOf = (node: NodeRow) => (isHeldNode(node) ? null : findingNote(stateOf(node).finding));
  return (
    <Page
      title={t('title')}
      actions={
        canJoin ? (
          <LinkButton
            href={routes.addNode()}
            tone="primary"
            icon={<ServerCog size={16} strokeWidth={1.75} />}
          >
            {t('addNode')}
          </LinkButton>
        ) : null
      }
    >
      <HoldBanner />
      {isLoaded ? (
        <div className="px-4 pb-4 sm:px-6">
          <ClusterGauges />
        </div>
      ) : null}
      <ListScreen isLoaded={isLoaded} list={list} label={t('filter')} example={t('filterHint')}>
        <DataTable
          label={t('title')}
          columns={columns}
          rows={shown}
          rowKey={(node) => node.id}
          rowHref={(node) => routes.node({ name: nodeName(node), id: node.id })}
          note={noteOf}
          actions={(node) => <NodeMenu node={node} />}
          card={(node) => (
            <RowCard actions={<NodeMenu node={node} />}>
              <div className="flex items-baseline justify-between gap-3">
                <NodeLink name={nodeName(node)} id={node.id} className="truncate py-1 text-base" />
                <NodeBadge node={node} />
              </div>
              {noteOf(node)}
              <div className="flex items-center justify-between gap-3 text-muted">
                <NodeTasks node={node} hasUnit />
                <RoleName node={node} />
              </div>
            </RowCard>
          )}
        />
      </ListScreen>
      {nodes.length > 1 ? (
        <div className="p-4 sm:px-6">
          <RebalancePanel />
        </div>
      ) : null}
    </Page>
  );
}
