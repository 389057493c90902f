import type { EventRow, ServiceRow } from './rows.ts';

/** The action prefixes of the activity feed: rollouts, failures, node changes and notifications. */
export const ACTIVITY_ACTIONS = [
  'rollout.',
  'stack.',
  'node.ready',
  'node.down',
  'node.disconnected',
  'failover.held',
  'node.upgraded',
  'cluster.migrated',
  'cluster.default_applied',
  'manager.',
  'task.looping',
  'task.gave-up',
  'backup.failed',
  'backup.damaged',
  'backup.incomplete',
  'backup.missing',
  'backup.retentionFailed',
  'backup.drillFailed',
  'volume.held',
  'upgrade.',
  'notification.',
] as const;

/** Counts the events after the last seen index. Returns 0 before the feed was first opened. */
export function unseenCount(events: readonly EventRow[], seenIndex: number): number {
  return seenIndex === 0 ? 0 : events.filter(({ logIndex }) => logIndex > seenIndex).length;
}

type Rollout = NonNullable<ServiceRow['updateStatus']>;
type Rollouts = ReadonlyMap<string, Rollout | undefined>;

/** Returns the rollout status of each service by ID. */
export function rolloutsOf(services: readonly ServiceRow[]): Rollouts {
  return new Map(services.map(({ id, updateStatus }) => [id, updateStatus]));
}

/** The event action that is recorded when a rollout reaches each state. */
const END_ACTIONS: Readonly<Partial<Record<Rollout['state'], string>>> = {
  completed: 'rollout.completed',
  paused: 'rollout.paused',
  rollback_started: 'rollout.rolled-back',
  rollback_paused: 'rollout.paused',
  rollback_completed: 'rollout.completed',
};

/** A rollout that has completed, paused or started to roll back. */
export interface EndedRollout {
  readonly service: string;
  readonly action: string;
  readonly startedAtMs: number;
}

/** Returns the rollouts that ended or paused since `before`. Ignores services that are not in `before`. */
export function endedRollouts(before: Rollouts, current: Rollouts): readonly EndedRollout[] {
  return [...current].flatMap(([service, rollout]) => {
    const action = rollout === undefined ? undefined : END_ACTIONS[rollout.state];
    if (rollout === undefined || action === undefined || !before.has(service)) {
      return [];
    }
    const { state, startedAtMs } = rollout;
    const previous = before.get(service);
    const isSame = previous?.startedAtMs === startedAtMs;
    // A resumed rollback is not a new rollback.
    return isSame && (previous.state === state || state === 'rollback_started')
      ? []
      : [{ service, action, startedAtMs }];
  });
}

/**
 * Finds the event for the end of a rollout in `events` (newest first). Returns `undefined` until it is recorded, and
 * ignores earlier rollouts.
 */
export function findEndEvent(
  { service, action, startedAtMs }: EndedRollout,
  events: readonly EventRow[],
): EventRow | undefined {
  return events.find(
    (event) => event.target.id === service && event.action === action && event.atMs >= startedAtMs,
  );
}
