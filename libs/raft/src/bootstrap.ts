import { encodeMembershipChange } from './codec.ts';
import { NO_NODE } from './entry.ts';
import type { Member } from './membership.ts';
import type { StoredState } from './raft-node.ts';

/**
 * Returns the initial stored state of a new cluster: one committed entry that adds the members as voters. It is a
 * normal membership entry, so later members learn it from the log. All initial members must use the same list.
 */
export function bootstrapState(members: readonly Member[]): StoredState {
  const changes = [...members]
    .sort((a, b) => a.raftId - b.raftId)
    .map((member) => ({ kind: 'addVoter', member }) as const);
  const data = encodeMembershipChange({ transition: 'auto', changes });
  return {
    hardState: { term: 1, vote: NO_NODE, commit: 1 },
    snapshot: undefined,
    entries: [{ logIndex: 1, term: 1, kind: 'membership', data }],
  };
}
