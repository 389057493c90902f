import { SwarmError } from '@skep/kernel';
import {
  applyMembershipChange,
  decodeMembershipChange,
  encodeMembershipChange,
  isJoint,
  EMPTY_MEMBERSHIP,
  type Entry,
  type Member,
  type MemberChange,
  type Membership,
  type MembershipChange,
  type StoredState,
} from '@skep/raft';

/** Returns the membership that results if the entire log is committed. */
export function membershipAtEnd(stored: StoredState): Membership {
  let membership = stored.snapshot?.membership ?? EMPTY_MEMBERSHIP;
  for (const entry of stored.entries) {
    if (entry.kind === 'membership') {
      const next = applyMembershipChange(membership, decodeMembershipChange(entry.data));
      membership = next.ok ? next.value : membership;
    }
  }
  return membership;
}

/**
 * Returns the entries that make a member the only one, to be appended to its log as committed. All existing entries are
 * kept, including those not known to be committed, because they may have been acknowledged. The other members are
 * removed by ID, so that they are rejected if they return.
 * @throws SwarmError `failed_precondition` if the member is not in the log's membership.
 */
export function soleSurvivorEntries(stored: StoredState, self: Member): readonly Entry[] {
  let membership = membershipAtEnd(stored);
  const term = Math.max(stored.hardState.term, stored.snapshot?.term ?? 0) + 1;
  let logIndex = stored.entries.at(-1)?.logIndex ?? stored.snapshot?.logIndex ?? 0;
  const entries: Entry[] = [];
  const append = (change: MembershipChange): void => {
    const next = applyMembershipChange(membership, change);
    if (!next.ok) {
      throw next.error;
    }
    membership = next.value;
    logIndex += 1;
    entries.push({ logIndex, term, kind: 'membership', data: encodeMembershipChange(change) });
  };
  const step = (change: MemberChange): void => {
    append({ transition: 'auto', changes: [change] });
  };
  if (isJoint(membership)) {
    append({ transition: 'auto', changes: [] });
  }
  if (!membership.members.some(({ raftId }) => raftId === self.raftId)) {
    throw new SwarmError(
      'failed_precondition',
      'this manager was removed from the cluster, according to its Raft log. Recover from another manager, or restore a backup',
    );
  }
  const existing = membership.members.find(({ raftId }) => raftId === self.raftId);
  if (!membership.voters.includes(self.raftId)) {
    step({ kind: 'addVoter', member: self });
  } else if (existing?.addr !== self.addr) {
    step({ kind: 'update', member: self });
  }
  for (const { raftId } of membership.members) {
    if (raftId !== self.raftId) {
      step({ kind: 'remove', raftId });
    }
  }
  return entries;
}
