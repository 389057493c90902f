'use client';

import Link from 'next/link';
import { memo, useMemo } from 'react';
import { useFormatter, useTranslations } from 'use-intl';

import type { NodeUsage } from '@skep/contract';
import { occupiesNode } from '@skep/reasons';

import { LeaderMark } from '../../components/cluster/leader-mark.tsx';
import { NodeBadge } from '../../components/cluster/node-badge.tsx';
import { clusterAllocation, type Allocation } from '../../live/allocation.ts';
import { useIsLargeCluster, useLive, useTasksOf } from '../../live/live.tsx';
import { nodeName, type NodeRow, type TaskRow } from '../../live/rows.ts';
import { routes } from '../../navigation/routes.ts';
import { gridHeight, useNearViewport } from '../../ui/browser/near-viewport.ts';
import { ShareBar } from '../../ui/charts/gauge.tsx';
import { useBytesText } from '../../ui/format/quantity.tsx';
import { TileGrid } from './tile-grid.tsx';
import { tilesOf, type MapView } from './tiles.ts';

/** Further tasks are shown as a count, so that one card cannot fill the window. */
const TILES_MAX = 240;
const TILE_PX = 24;
/** Horizontal padding and border of the card. */
const PADDING_PX = 22;

interface NodeCardProps {
  readonly node: NodeRow;
  readonly usage: NodeUsage['usage'];
  readonly view: MapView;
  readonly isNamed: boolean;
}

/** Card that shows a node and its tasks. It subscribes to this node's tasks only, so a change re-renders one card. */
export const NodeCard = memo(function NodeCard({ node, usage, view, isNamed }: NodeCardProps) {
  const t = useTranslations('map');
  const tasks = useTasksOf('node', node.id);
  const { ref, isNear, width } = useNearViewport<HTMLLIElement>(useIsLargeCluster());
  const all = useMemo(() => (isNear ? tilesOf(tasks, node, view) : []), [isNear, tasks, node, view]);
  const name = nodeName(node);
  const hiddenCount = all.length - TILES_MAX;
  const tiles = hiddenCount > 0 ? all.slice(0, TILES_MAX) : all;
  const placeholderCount = isNear
    ? 0
    : Math.min(TILES_MAX, tasks.filter((task) => occupiesNode(task)).length);
  return (
    <li
      ref={ref}
      data-node={name}
      className="min-w-0 rounded-md border border-line bg-surface px-3 py-2.5 [contain-intrinsic-size:auto_136px] [content-visibility:auto]"
    >
      <TileGrid
        label={t('tasksOn', { node: name })}
        tiles={tiles}
        isNamed={isNamed}
        head={(isTabStop) => <NodeHead node={node} usage={usage} isTabStop={isTabStop} />}
        foot={
          placeholderCount > 0 ? (
            <div
              style={{ height: gridHeight(placeholderCount, { width: width - PADDING_PX, tile: TILE_PX }) }}
            />
          ) : hiddenCount > 0 ? (
            <Link
              href={routes.node({ name, id: node.id, tab: 'tasks' })}
              prefetch={false}
              className="px-1 leading-6 text-muted link figures"
            >
              {t('more', { count: hiddenCount })}
            </Link>
          ) : isNear && all.length === 0 ? (
            <p className="text-xs leading-6 text-muted">{t('noTasks')}</p>
          ) : null
        }
      />
    </li>
  );
});

type NodeHeadProps = Pick<NodeCardProps, 'node' | 'usage'> & { readonly isTabStop: boolean };

/** Memoized, because it does not depend on the filter. */
const NodeHead = memo(function NodeHead({ node, usage, isTabStop }: NodeHeadProps) {
  const t = useTranslations('map');
  const { store } = useLive();
  const ready = { ...node, status: { ...node.status, state: 'ready' as const } };
  const specOf = (task: TaskRow) => store.get('services', task.serviceId)?.spec.task;
  const fill = clusterAllocation([ready], useTasksOf('node', node.id), specOf);
  const name = nodeName(node);
  return (
    <>
      <div className="flex items-center gap-1.5">
        <Link
          href={routes.node({ name, id: node.id })}
          prefetch={false}
          data-head=""
          tabIndex={isTabStop ? 0 : -1}
          className="min-w-0 truncate link py-0.5 font-medium"
        >
          {name}
        </Link>
        {node.manager?.isLeader === true ? <LeaderMark label={t('leader')} /> : null}
        <NodeBadge node={node} className="ml-auto text-xs" />
      </div>
      <div className="mt-1.5 grid grid-cols-2 gap-3">
        <NodeBar
          kind="cpu"
          used={usage?.cpusUsed === undefined ? undefined : usage.cpusUsed * 1e9}
          fill={fill.cpu}
        />
        <NodeBar kind="memory" used={usage?.memoryUsedBytes} fill={fill.memory} />
      </div>
    </>
  );
});

interface NodeBarProps {
  readonly kind: 'cpu' | 'memory';
  readonly used: number | undefined;
  readonly fill: Allocation;
}

/** Usage bar with a marker for the reservations. Without usage data it shows only the marker. */
const NodeBar = memo(
  function NodeBar({ kind, used, fill: { capacity, reserved } }: NodeBarProps) {
    const t = useTranslations('map');
    const format = useFormatter();
    const shareOf = (value: number) => (capacity === 0 ? 0 : value / capacity);
    const bytes = useBytesText();
    const amount = (value: number) =>
      kind === 'cpu'
        ? format.number(
            value / 1e9,
            value < 1e8 ? { maximumSignificantDigits: 1 } : { maximumFractionDigits: 1 },
          )
        : bytes(value);
    const amounts = { reserved: amount(reserved), capacity: amount(capacity) };
    return (
      <div className="min-w-0">
        <ShareBar
          share={used === undefined ? undefined : shareOf(used)}
          mark={shareOf(reserved)}
          label={
            used === undefined
              ? t(`bars.${kind}Reserved`, amounts)
              : t(`bars.${kind}`, { ...amounts, used: amount(used) })
          }
          className="h-1.5"
        />
        <p aria-hidden="true" className="mt-1 truncate text-2xs text-muted figures">
          {t(`amounts.${kind}`, {
            used: used === undefined ? '–' : amount(used),
            capacity: amounts.capacity,
          })}
        </p>
      </div>
    );
  },
  (a, b) => a.used === b.used && a.fill.capacity === b.fill.capacity && a.fill.reserved === b.fill.reserved,
);
