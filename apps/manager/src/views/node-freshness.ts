import type { Node } from '@skep/model';
import { frozenNode } from '@skep/reasons';

import type { Freshness } from '../core/leader-client.ts';

/** Returns a node as it may be shown: without a leader, only with what this manager observes. */
export function markStale(node: Node, { selfId, frozenSinceMs, isConnected }: Freshness): Node {
  if (frozenSinceMs === undefined) {
    return node;
  }
  const frozen = frozenNode(node, frozenSinceMs, isConnected(node.id));
  return node.id === selfId ? { ...frozen, status: node.status } : frozen;
}
