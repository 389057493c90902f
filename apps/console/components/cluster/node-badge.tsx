'use client';

import { nodeState } from '@skep/reasons';

import { useTasksOf } from '../../live/live.tsx';
import type { NodeRow } from '../../live/rows.ts';
import { StateBadge } from '../../ui/status/state-badge.tsx';

export function NodeBadge({ node, ...badge }: { readonly node: NodeRow; readonly className?: string }) {
  // Only the state of a draining node depends on its tasks, so other nodes do not subscribe to them.
  const tasks = useTasksOf('node', node.spec.availability === 'drain' ? node.id : 'none');
  return <StateBadge {...badge} state={nodeState(node, tasks)} />;
}
