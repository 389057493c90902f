'use client';

import { useCallback } from 'react';

import { ALL_PROJECTS } from '@skep/model/project-names';
import { nodeState } from '@skep/reasons';

import { useProjectSelection } from '../../api/project.ts';
import { withHealth, type HealthState } from '../../live/health.ts';
import { useTasksOf } from '../../live/live.tsx';
import type { NodeRow } from '../../live/rows.ts';
import { useHealth } from '../../live/use-health.ts';
import { HealthBadge } from './findings.tsx';

export function NodeBadge({ node, ...badge }: { readonly node: NodeRow; readonly className?: string }) {
  // Only the state of a draining node depends on its tasks, so other nodes do not subscribe to them.
  const tasks = useTasksOf('node', node.spec.availability === 'drain' ? node.id : 'none');
  // The tasks of one project cannot show that a node is drained.
  const { scope, hasProjects } = useProjectSelection();
  const isPartial = hasProjects && scope !== ALL_PROJECTS;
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
