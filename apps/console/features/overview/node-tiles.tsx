'use client';

import clsx from 'clsx';
import { memo } from 'react';
import { useTranslations } from 'use-intl';

import { occupiesNode } from '@skep/reasons';

import { NodeLink } from '../../components/cluster/entity-links.tsx';
import { LeaderMark } from '../../components/cluster/leader-mark.tsx';
import { NodeBadge } from '../../components/cluster/node-badge.tsx';
import { isProblem } from '../../live/health.ts';
import { useIsLargeCluster, useTasksOf } from '../../live/live.tsx';
import { nodeName, type NodeRow } from '../../live/rows.ts';
import { useTaskState } from '../../live/task-state.ts';
import { useHealth } from '../../live/use-health.ts';
import { gridHeight, useNearViewport } from '../../ui/browser/near-viewport.ts';
import { FAMILY_FILL } from '../../ui/status/state-glyph.tsx';

const TILES_MAX = 160;
/** Tile size including the gap. */
const TILE_PX = 12;
/** The width of a cell that its padding, its border and the task count take. */
const PADDING_PX = 90;
const SINGLE_COLUMN_MAX = 4;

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
    <li ref={ref} className="min-w-0 content-center border-r border-b border-line/60 px-4 py-1.5">
      <div className="flex items-center gap-1.5">
        <NodeLink name={nodeName(node)} id={node.id} className="min-w-0 truncate" />
        {node.manager?.isLeader === true ? <LeaderMark label={t('leader')} /> : null}
        <NodeBadge node={node} className="ml-auto text-xs" />
      </div>
      <div className="flex items-center gap-2">
        <div aria-hidden="true" className="flex min-w-0 flex-1 flex-wrap gap-0.5 py-1">
          {placeholderCount === 0 ? null : (
            <span
              style={{ height: gridHeight(placeholderCount, { width: width - PADDING_PX, tile: TILE_PX }) }}
            />
          )}
          {families.slice(0, TILES_MAX).map(({ id, family }) => (
            <span key={id} data-slot={family} className={`size-2.5 rounded-[2px] ${FAMILY_FILL[family]}`} />
          ))}
        </div>
        <span className="text-xs text-muted figures">{t('tasksHere', { count: tasks.length })}</span>
      </div>
    </li>
  );
});

/** Shows the nodes by name. Those with a problem come first, because the list may scroll. */
export function NodeTiles({ nodes }: { readonly nodes: readonly NodeRow[] }) {
  const health = useHealth();
  const rank = ({ id }: NodeRow) => (health.of('node', id).findings.some(isProblem) ? 0 : 1);
  return (
    <ul className={clsx('-mr-px grid', nodes.length > SINGLE_COLUMN_MAX ? 'grid-cols-2' : 'grid-cols-1')}>
      {nodes
        .toSorted((a, b) => rank(a) - rank(b) || (nodeName(a) < nodeName(b) ? -1 : 1))
        .map((node) => (
          <NodeTile key={node.id} node={node} />
        ))}
    </ul>
  );
}
