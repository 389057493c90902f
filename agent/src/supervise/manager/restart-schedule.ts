/** The time slot for one manager restart. It exceeds both the restart time and the expected clock skew. */
export const SLOT_MS = 30_000;
/** A restart begins only this early in its slot, so that it completes before the next slot. */
const START_WINDOW_MS = 10_000;

export interface ManagerStatus {
  readonly nodeId: string;
  readonly hostname: string;
  readonly isReachable: boolean;
}

export interface Cluster {
  readonly self: string;
  readonly managers: readonly ManagerStatus[];
  /** Autolock is enabled, so a restarted manager needs the unlock key. */
  readonly isLocked: boolean;
  /** Set during a cluster upgrade: whether the leader has ordered this node to install. */
  readonly isOrdered?: boolean | undefined;
}

/** Either restart now, or wait for `reason` and check again after `waitMs`. */
export type RestartDecision =
  | { readonly kind: 'now' }
  | { readonly kind: 'wait'; readonly reason: string; readonly waitMs: number };

const RECHECK_MS = 5_000;

/**
 * Schedules a rolling restart without coordination. Each manager has a wall-clock slot, in order of node ID, and uses
 * it only while all others are reachable.
 */
export function decideRestart(
  { self, managers, isLocked, isOrdered }: Cluster,
  nowMs: number,
): RestartDecision {
  if (isLocked) {
    const reason =
      'a manual restart, because autolock is enabled: restart the manager, then run swarm unlock';
    return { kind: 'wait', reason, waitMs: SLOT_MS };
  }
  const missing = managers.filter(({ nodeId, isReachable }) => nodeId !== self && !isReachable);
  if (missing.length > 0) {
    const names = missing.map(({ hostname }) => hostname).join(', ');
    return { kind: 'wait', reason: `manager ${names} to be reachable again`, waitMs: RECHECK_MS };
  }
  if (isOrdered !== undefined) {
    const reason = 'its turn in the cluster upgrade';
    return isOrdered ? { kind: 'now' } : { kind: 'wait', reason, waitMs: RECHECK_MS };
  }
  const order = managers.map(({ nodeId }) => nodeId).sort();
  const index = order.indexOf(self);
  if (index === -1) {
    return { kind: 'wait', reason: 'the cluster to list this node as a manager', waitMs: RECHECK_MS };
  }
  const intoRoundMs = nowMs % (order.length * SLOT_MS);
  const intoSlotMs = intoRoundMs - index * SLOT_MS;
  if (order.length === 1 || (intoSlotMs >= 0 && intoSlotMs < START_WINDOW_MS)) {
    return { kind: 'now' };
  }
  const waitMs = intoSlotMs < 0 ? -intoSlotMs : order.length * SLOT_MS - intoSlotMs;
  return { kind: 'wait', reason: 'its turn among the managers', waitMs };
}
