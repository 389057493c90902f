import type { NodeRow } from '../../../live/rows.ts';

/** Steps of a join after the node's certificate is issued. */
export type JoinStep = 'connected' | 'working' | 'managing';

export interface JoinProgress {
  readonly done: readonly JoinStep[];
  /** The current step. Undefined once the join is complete. */
  readonly next: JoinStep | undefined;
}

export function joinProgressOf({ description, status, spec, manager }: NodeRow): JoinProgress {
  const steps: readonly (readonly [JoinStep, boolean])[] = [
    ['connected', description !== undefined],
    ['working', status.state === 'ready'],
    ...(spec.role === 'manager' ? [['managing', manager?.reachability === 'reachable'] as const] : []),
  ];
  const firstPending = steps.findIndex(([, isDone]) => !isDone);
  return {
    done: steps.slice(0, firstPending === -1 ? steps.length : firstPending).map(([step]) => step),
    next: steps[firstPending]?.[0],
  };
}

/** Whether no node has joined or a join is incomplete. */
export function isStuck(joined: readonly NodeRow[]): boolean {
  return joined.length === 0 || joined.some((node) => joinProgressOf(node).next !== undefined);
}
