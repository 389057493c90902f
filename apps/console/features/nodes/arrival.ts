import type { NodeRow } from '../../live/rows.ts';

/** Steps of a join after the node's certificate is issued. */
export type ArrivalStep = 'connected' | 'working' | 'managing';

export interface Arrival {
  readonly done: readonly ArrivalStep[];
  /** The current step. Undefined once the join is complete. */
  readonly next: ArrivalStep | undefined;
}

/** Derives a node's join progress from its status. */
export function arrivalOf({ description, status, spec, manager }: NodeRow): Arrival {
  const steps: readonly (readonly [ArrivalStep, boolean])[] = [
    ['connected', description !== undefined],
    ['working', status.state === 'ready'],
    ...(spec.role === 'manager' ? [['managing', manager?.reachability === 'reachable'] as const] : []),
  ];
  const open = steps.findIndex(([, isDone]) => !isDone);
  return {
    done: steps.slice(0, open === -1 ? steps.length : open).map(([step]) => step),
    next: steps[open]?.[0],
  };
}

/** Whether no node has joined or a join is incomplete. */
export function isStuck(arrived: readonly NodeRow[]): boolean {
  return arrived.length === 0 || arrived.some((node) => arrivalOf(node).next !== undefined);
}
