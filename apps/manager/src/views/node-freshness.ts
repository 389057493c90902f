import type { Node } from '@skep/model';

import type { Freshness } from '../core/leader-client.ts';

/**
 * Returns a node as it may be shown. Only the leader receives heartbeats, so without a leader the stored state is stale
 * and is shown as unknown.
 */
export function markStale(node: Node, { selfId, leaderlessSinceMs }: Freshness): Node {
  if (leaderlessSinceMs === undefined) {
    return node;
  }
  const { manager } = node;
  const isSelf = node.id === selfId;
  const status = {
    ...node.status,
    state: 'unknown',
    sinceMs: leaderlessSinceMs,
    message: `the managers have no leader; the last known state of the node is ${node.status.state}`,
  } as const;
  return {
    ...node,
    ...(isSelf ? {} : { status }),
    ...(manager === undefined
      ? {}
      : { manager: { ...manager, isLeader: false, reachability: isSelf ? 'reachable' : 'unknown' } }),
  };
}
