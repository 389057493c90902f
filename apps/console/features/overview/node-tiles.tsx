'use client';

import { memo } from 'react';
import { useTranslations } from 'use-intl';

import { nodeState, occupiesNode } from '@skep/reasons';

import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { LeaderMark } from '../../components/cluster/leader-mark.tsx';
import { useIsLargeCluster, useTasksOf } from '../../live/live.tsx';
import { nodeName, type NodeRow } from '../../live/rows.ts';
import { useTaskState } from '../../live/task-state.ts';
import { gridHeight, useNearViewport } from '../../ui/browser/near-viewport.ts';
import { StateBadge } from '../../ui/status/state-badge.tsx';
import { FAMILY_FILL } from '../../ui/status/state-glyph.tsx';

const TILES_MAX = 160;
/** Tile size including the gap. */
const TILE_PX = 12;
/** Horizontal padding and border of a cell, minus the gap after the last tile. */
const PADDING_PX = 31;

/** Shows a node with one tile per task, colored by state. */
const NodeTile = memo(function NodeTile({ node }: { readonly node: NodeRow }) {
  const t = useTranslations('overview');
  const stateOf = useTaskState();
  const tasks = useTasksOf('node', node.id).filter((task) => occupiesNode(task));
  const { ref, isNear, width } = useNearViewport<HTMLLIElement>(useIsLargeCluster());
  const placeholderCount = isNear ? 0 : Math.min(TILES_MAX, tasks.length);
  const families = (isNear ? tasks : [])
    .toSorted((a, b) =>
      a.serviceName < b.serviceName ? -1 : a.serviceName > b.serviceName ? 1 : a.slot - b.slot,
    )
    .map((task) => ({ id: task.id, family: stateOf(task, node).family }));
  return (
    <li ref={ref} className="min-w-0 border-r border-b border-line/60 px-4 py-3">
      <div className="flex items-center gap-1.5">
        <NodeLink name={nodeName(node)} id={node.id} className="min-w-0 truncate" />
        {node.manager?.isLeader === true ? <LeaderMark label={t('leader')} /> : null}
      </div>
      <div className="flex items-center justify-between gap-2 text-xs">
        <StateBadge state={nodeState(node)} />
        <span className="text-muted figures">{t('tasksHere', { count: tasks.length })}</span>
      </div>
      <div aria-hidden="true" className="mt-2 flex min-h-2.5 flex-wrap gap-0.5">
        {placeholderCount === 0 ? null : (
          <span
            style={{ height: gridHeight(placeholderCount, { width: width - PADDING_PX, tile: TILE_PX }) }}
          />
        )}
        {families.slice(0, TILES_MAX).map(({ id, family }) => (
          <span key={id} data-slot={family} className={`size-2.5 rounded-[2px] ${FAMILY_FILL[family]}`} />
        ))}
      </div>
    </li>
  );
});

export function NodeTiles({ nodes }: { readonly nodes: readonly NodeRow[] }) {
  return (
    <ul className="-mr-px -mb-px grid grid-cols-2 md:grid-cols-3">
      {nodes
        .toSorted((a, b) => (nodeName(a) < nodeName(b) ? -1 : 1))
        .map((node) => (
          <NodeTile key={node.id} node={node} />
        ))}
    </ul>
  );
}
