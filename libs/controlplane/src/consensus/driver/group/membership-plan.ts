import { SwarmError } from '@skep/kernel';
import {
  applyMembershipChange,
  isVoter,
  majorityOf,
  type Member,
  type MemberChange,
  type Membership,
  type MembershipChange,
} from '@skep/raft';

import type { MembershipRequest } from '../raft-handle.ts';

export interface MembershipView {
  readonly membership: Membership;
  readonly leaderId: number;
  /** Whether a member was recently active. Always true for the leader. */
  readonly isReachable: (raftId: number) => boolean;
}

function memberOf(membership: Membership, nodeId: string): Member {
  const member = membership.members.find((item) => item.nodeId === nodeId);
  if (member === undefined) {
    throw new SwarmError('not_found', `node ${nodeId} is not a manager`);
  }
  return member;
}

/**
 * Converts a request to a Raft membership change.
 * @throws SwarmError `not_found` for an unknown node, `failed_precondition` if the change is invalid or would lose the
 * quorum.
 */
export function planMembershipRequest(view: MembershipView, request: MembershipRequest): MembershipChange {
  const change = toChange(view.membership, request);
  const next = applyMembershipChange(view.membership, change);
  if (!next.ok) {
    throw next.error;
  }
  if (!isVoter(next.value, view.leaderId)) {
    // The leader would step down when it applies the change, possibly before its successor knows that it is committed.
    throw new SwarmError('failed_precondition', 'the leader cannot remove itself; transfer leadership first');
  }
  assertQuorumRemains(view, next.value);
  return change;
}

function toChange(membership: Membership, request: MembershipRequest): MembershipChange {
  if (request.kind === 'change') {
    return request.change;
  }
  const member = memberOf(membership, request.nodeId);
  return { transition: 'auto', changes: [toMemberChange(member, request)] };
}

function toMemberChange(
  member: Member,
  request: Exclude<MembershipRequest, { kind: 'change' }>,
): MemberChange {
  switch (request.kind) {
    case 'remove':
      return { kind: 'remove', raftId: member.raftId };
    case 'promote':
      return { kind: 'addVoter', member };
    case 'demote':
      return { kind: 'addLearner', member };
    case 'updateAddress':
      return { kind: 'update', member: { ...member, addr: request.addr } };
  }
}

/** Rejects a change after which the reachable voters have no quorum, because it could not be undone. */
function assertQuorumRemains(view: MembershipView, next: Membership): void {
  const losesVoter = view.membership.voters.some((raftId) => !next.voters.includes(raftId));
  const reachable = next.voters.filter((raftId) => view.isReachable(raftId)).length;
  const needed = majorityOf(next.voters.length);
  if (losesVoter && reachable < needed) {
    throw new SwarmError(
      'failed_precondition',
      `this would leave ${String(next.voters.length)} managers with ${String(reachable)} reachable, but ` +
        `quorum requires ${String(needed)}; bring an unreachable manager back online, or remove it first`,
    );
  }
}

/**
 * Plans a join: adds a learner with a new Raft ID. A node that rejoins has an empty disk and has lost its votes, so its
 * old member is removed in the same change.
 */
export function planJoin(membership: Membership, joining: Member): MembershipChange {
  const changes: MemberChange[] = [{ kind: 'addLearner', member: joining }];
  for (const member of membership.members) {
    if (member.nodeId === joining.nodeId) {
      changes.push({ kind: 'remove', raftId: member.raftId });
    }
  }
  return { transition: 'auto', changes };
}

/** A learner may be promoted once it is at most this many entries behind. */
export const PROMOTION_LAG_ENTRIES = 64;

/** The learner to promote next, if one has caught up. */
export function learnerToPromote(
  membership: Membership,
  commit: number,
  followers: readonly { readonly raftId: number; readonly match: number; readonly state: string }[],
): Member | undefined {
  const ready = followers.find(
    (follower) =>
      !isVoter(membership, follower.raftId) &&
      membership.learners.includes(follower.raftId) &&
      follower.state === 'replicate' &&
      follower.match + PROMOTION_LAG_ENTRIES >= commit,
  );
  return membership.members.find((member) => member.raftId === ready?.raftId);
}
