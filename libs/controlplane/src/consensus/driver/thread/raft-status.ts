import { isJoint, type RaftNodeStatus } from '@skep/raft';

import type { RaftMemberStatus, RaftStatus, DiskState } from '../raft-handle.ts';

export interface StatusInput {
  readonly node: RaftNodeStatus;
  readonly nodeId: string;
  readonly applied: number;
  readonly snapshotIndex: number;
  readonly hasQuorum: boolean;
  /** A peer reported that this member was removed. */
  readonly isRemoved: boolean;
  readonly isConnected?: (raftId: number) => boolean | undefined;
  readonly disk: DiskState;
  readonly slowestWriteMs?: number | undefined;
}

/** Converts the node's status to the form that the main thread sees. */
export function toRaftStatus(input: StatusInput): RaftStatus {
  const node = input.isRemoved ? withoutGroup(input.node) : input.node;
  const { membership } = node;
  return {
    raftId: node.raftId,
    nodeId: input.nodeId,
    term: node.term,
    role: node.role,
    leader: membership.members.find((member) => member.raftId === node.leaderId),
    commit: node.commit,
    applied: input.applied,
    lastIndex: node.lastIndex,
    snapshotIndex: input.snapshotIndex,
    members: membersOf(node, input),
    isChangingMembership: isJoint(membership),
    hasQuorum: input.hasQuorum && !input.isRemoved,
    isRemoved: input.isRemoved || membership.removed.includes(node.raftId),
    disk: input.disk,
    ...(input.slowestWriteMs === undefined ? {} : { slowestWriteMs: input.slowestWriteMs }),
  };
}

/** A removed member is not the leader and has no leader, regardless of its local log. */
function withoutGroup(node: RaftNodeStatus): RaftNodeStatus {
  return { ...node, role: node.role === 'leader' ? 'follower' : node.role, leaderId: 0 };
}

function membersOf(node: RaftNodeStatus, { isConnected }: StatusInput): readonly RaftMemberStatus[] {
  const { membership } = node;
  return membership.members.map((member) => {
    const follower = node.followers.find((item) => item.raftId === member.raftId);
    return {
      ...member,
      role: membership.voters.includes(member.raftId) ? 'voter' : 'learner',
      isLeader: member.raftId === node.leaderId,
      isConnected: member.raftId === node.raftId || isConnected?.(member.raftId),
      ...(follower === undefined
        ? {}
        : {
            match: follower.match,
            state: follower.state,
            isReachable: member.raftId === node.raftId || follower.isRecentlyActive,
          }),
    };
  });
}

/** Returns a key of the fields whose changes are reported immediately. It excludes log progress. */
export function statusSignature(status: RaftStatus): string {
  const members = status.members.map(
    (member) => `${String(member.raftId)}/${member.addr}/${member.role}/${String(member.isReachable)}`,
  );
  return JSON.stringify([
    status.term,
    status.role,
    status.leader?.raftId,
    status.hasQuorum,
    status.isRemoved,
    status.disk,
    status.isChangingMembership,
    members,
  ]);
}
