import type { TaskRow } from '../../live/rows.ts';

type Attempt = Pick<TaskRow, 'slot' | 'nodeId' | 'createdAtMs'>;

/** Returns the newest of a service's tasks in the slot that a task link names. */
export function latestAttempt<T extends Attempt>(
  tasks: readonly T[],
  query: Pick<URLSearchParams, 'get'>,
): T | undefined {
  return tasks
    .filter(({ slot, nodeId }) =>
      slot > 0 ? String(slot) === query.get('slot') : nodeId === query.get('node'),
    )
    .toSorted((a, b) => b.createdAtMs - a.createdAtMs)[0];
}
