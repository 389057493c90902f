import type { Node, NodeRole } from '@skep/model';

/**
 * Returns the role for a node's certificate. A demoted manager keeps the manager role until it has left the Raft group,
 * so that it can be removed cleanly.
 */
export function effectiveRole(node: Node): NodeRole {
  return node.spec.role === 'worker' && node.manager !== undefined ? 'manager' : node.spec.role;
}
