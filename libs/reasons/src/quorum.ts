import type { Node } from '@skep/model';

import type { Reason } from './explain.ts';

/** What one manager observes while it has no leader. The others may be down, or have a quorum without it. */
export interface QuorumLoss {
  /** The time since which its data is frozen. */
  readonly sinceMs: number;
  /** The name of the manager. */
  readonly observer: string;
  /** The number of voters. */
  readonly managers: number;
  readonly reachable: number;
  /** The names of the voters to which it cannot connect. */
  readonly unreachable: readonly string[];
}

export function quorumLossReason({
  sinceMs,
  observer,
  managers,
  reachable,
  unreachable,
}: QuorumLoss): Reason {
  const counts = { reachable: String(reachable), managers: String(managers) };
  const params = { node: observer, ...counts, unreachable: unreachable.join(', ') };
  return { code: 'cluster.quorum', params, sinceMs };
}

/** Returns a node as it may be shown without a leader. Only the leader receives heartbeats, so its state is unknown. */
export function frozenNode(node: Node, sinceMs: number, isConnected: boolean | undefined): Node {
  const { manager, status } = node;
  const message = `the managers have no leader; the last known state of the node is ${status.state}`;
  const reachability = observedReachability(isConnected);
  return {
    ...node,
    status: { ...status, state: 'unknown', sinceMs, message },
    ...(manager === undefined ? {} : { manager: { ...manager, isLeader: false, reachability } }),
  };
}

export function observedReachability(
  isConnected: boolean | undefined,
): 'reachable' | 'unreachable' | 'unknown' {
  if (isConnected === undefined) {
    return 'unknown';
  }
  return isConnected ? 'reachable' : 'unreachable';
}
