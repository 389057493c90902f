/** How long one manager has for its restart: it is back after seconds, and clocks of hosts differ by less. */
export const TURN_MS = 30_000;
/** Only early in its turn a restart begins, so that it is over before the next manager's turn. */
const BEGIN_MS = 10_000;

export interface KnownManager {
  readonly nodeId: string;
  readonly hostname: string;
  readonly isReachable: boolean;
}

export interface Cluster {
  readonly self: string;
  readonly managers: readonly KnownManager[];
  /** Managers need a key after each restart. */
  readonly isLocked: boolean;
  /** While the whole cluster is upgraded: whether its leader has ordered this node's installation. */
  readonly isOrdered?: boolean | undefined;
}

/** Whether a manager may be replaced now; else what it waits for, and how long until that is worth another look. */
export type Turn =
  | { readonly kind: 'now' }
  | { readonly kind: 'wait'; readonly reason: string; readonly waitMs: number };

const LOOK_AGAIN_MS = 5_000;

/**
 * Managers are replaced one after the other, however many hosts were upgraded at once: each has its turn by the clock, in
 * the order of their ids, and uses it only while all others are there.
 */
export function turnOf({ self, managers, isLocked, isOrdered }: Cluster, nowMs: number): Turn {
  if (isLocked) {
    const reason =
      'a manual restart, because autolock is enabled: restart the manager, then run swarm unlock';
    return { kind: 'wait', reason, waitMs: TURN_MS };
  }
  const missing = managers.filter(({ nodeId, isReachable }) => nodeId !== self && !isReachable);
  if (missing.length > 0) {
    const names = missing.map(({ hostname }) => hostname).join(', ');
    return { kind: 'wait', reason: `manager ${names} to be reachable again`, waitMs: LOOK_AGAIN_MS };
  }
  if (isOrdered !== undefined) {
    const reason = 'its turn in the cluster upgrade';
    return isOrdered ? { kind: 'now' } : { kind: 'wait', reason, waitMs: LOOK_AGAIN_MS };
  }
  const order = managers.map(({ nodeId }) => nodeId).sort();
  const index = order.indexOf(self);
  if (index === -1) {
    return { kind: 'wait', reason: 'the cluster to list this node as a manager', waitMs: LOOK_AGAIN_MS };
  }
  const intoRoundMs = nowMs % (order.length * TURN_MS);
  const sinceTurnMs = intoRoundMs - index * TURN_MS;
  if (order.length === 1 || (sinceTurnMs >= 0 && sinceTurnMs < BEGIN_MS)) {
    return { kind: 'now' };
  }
  const waitMs = sinceTurnMs < 0 ? -sinceTurnMs : order.length * TURN_MS - sinceTurnMs;
  return { kind: 'wait', reason: 'its turn among the managers', waitMs };
}
