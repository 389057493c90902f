import type { Node } from '@skep/model';

const AUDIT_CHAIN_LEVEL = 8;

/**
 * Whether a change of this node ends the audit chain when a log of format 1 is replayed. A manager before 0.4.0 dropped the
 * head from its snapshots, so all managers dropped it. A joining manager has neither a level nor a URL.
 */
export function endsChain(node: Pick<Node, 'manager'> | undefined): boolean {
  const manager = node?.manager;
  return (manager?.level ?? manager?.apiUrl) !== undefined && (manager?.level ?? 0) < AUDIT_CHAIN_LEVEL;
}
