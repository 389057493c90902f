import { isDeepEqual } from '@skep/kernel';
import { ASSIGNMENT_KINDS, type AssignmentChange, type AssignmentKind, type Assignments } from '@skep/wire';

import { tableOf, type AssignmentState } from '../state/assignment-state.ts';

/** Whether an update lists all tasks of the node, as the first one of a session does. */
export const listsAllTasks = ({ mode, retained }: Assignments): boolean =>
  mode === 'complete' || retained !== undefined;

/**
 * Converts an update with `retained` to a plain incremental one. It removes what the update replaces and omits, and skips
 * what the node already has, so a failover costs the network and the proxy nothing.
 */
export function withoutRetention(update: Assignments, state: AssignmentState, nodeId: string): Assignments {
  const { retained, changes } = update;
  if (retained === undefined) {
    return update;
  }
  const listed = new Set(changes.map(({ kind, id }) => `${kind}:${id}`));
  const isRetained = (kind: AssignmentKind, id: string): boolean => {
    const endpoint = kind === 'endpoint' ? state.endpoints.get(id) : undefined;
    return (
      endpoint !== undefined && endpoint.nodeId !== nodeId && retained.networkIds.includes(endpoint.networkId)
    );
  };
  const removals = ASSIGNMENT_KINDS.filter((kind) => !retained.kinds.includes(kind)).flatMap((kind) =>
    [...tableOf(state, kind).keys()]
      .filter((id) => !isRetained(kind, id) && !listed.has(`${kind}:${id}`))
      .map((id): AssignmentChange => ({ op: 'remove', kind, id })),
  );
  // The leader expects a report for each task whose status it has wrong.
  const isNew = (change: AssignmentChange): boolean =>
    change.op === 'remove' ||
    change.kind === 'task' ||
    !isDeepEqual(change.value, tableOf(state, change.kind).get(change.id));
  return { ...update, changes: [...changes.filter(isNew), ...removals] };
}
