import type { Node } from '@skep/model';

/** What a manager knows of the nodes while it has a leader, or since when it has none. */
export interface Knowledge {
  /** The node of this manager, which it knows at any time. */
  readonly selfId: string;
  readonly leaderlessSinceMs: number | undefined;
}

/**
 * A node as it is known now. Only the leader hears the nodes: without one the last state is old news, and is not shown
 * as if it were still so.
 */
export function asKnownNow(node: Node, { selfId, leaderlessSinceMs }: Knowledge): Node {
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
