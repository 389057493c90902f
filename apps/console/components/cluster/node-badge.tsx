'use client';

import { useCallback } from 'react';

import { nodeState } from '@skep/reasons';

import { withHealth, type HealthState } from '../../live/health.ts';
import { useIsFiltered, useTasksOf } from '../../live/live.tsx';
import type { NodeRow } from '../../live/rows.ts';
import { useHealth } from '../../live/use-health.ts';
import { HealthBadge } from './findings.tsx';

export function NodeBadge({ node, ...badge }: { readonly node: NodeRow; readonly className?: string }) {
  // Only the state of a draining node depends on its tasks, so other nodes do not subscribe to them.
  const tasks = useTasksOf('node', node.spec.availability === 'drain' ? node.id : 'none');
  // The tasks of some projects cannot show that a node is drained.
  const isPartial = useIsFiltered();
  return (
    <HealthBadge
      {...badge}
      kind="node"
      id={node.id}
      observed={nodeState(node, isPartial ? undefined : tasks)}
    />
  );
}

/** Returns the state that {@link NodeBadge} shows, for sorting and filtering. */
export function useNodeState(): (node: NodeRow) => HealthState {
  const health = useHealth();
  return useCallback((node) => withHealth(nodeState(node), health.of('node', node.id)), [health]);
}
