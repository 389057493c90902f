import { SwarmError, defined } from '@skep/kernel';
import type { ReadTx } from '@skep/store';
import type { ManagerAddress } from '@skep/wire';

import type { RaftStatus, DiskState } from '../../consensus/driver/raft-handle.ts';

export interface ManagerInfo {
  readonly nodeId: string;
  readonly raftId: number;
  /** host:port of the manager port. */
  readonly addr: string;
  readonly apiUrl?: string;
  /** The highest replicated log index. Only the leader knows it. */
  readonly matchIndex?: number;
  /** A learner is still catching up and does not count toward the quorum. */
  readonly isLearner?: boolean;
  /** Whether this manager has a connection to it. Absent until the first attempt has a result. */
  readonly isConnected?: boolean;
}

/** The state of this manager's local Raft log. */
export interface LogStatus {
  /** Entries since the last snapshot. */
  readonly entries: number;
  /** The highest latency of the last 100 writes. Absent before the first write. */
  readonly slowestWriteMs?: number;
}

export interface ControlPlaneStatus {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly raftId: number;
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner';
  readonly term: number;
  readonly isLeader: boolean;
  /** True on a leader whose loops and dispatcher run, and on a follower that knows a leader. */
  readonly isReady: boolean;
  readonly leader?: ManagerInfo;
  readonly managers: readonly ManagerInfo[];
  readonly appliedRev: number;
  readonly commitRev: number;
  /** The health of the WAL disk. A manager with a slow or full disk transfers leadership if it can. */
  readonly disk: DiskState;
  readonly log: LogStatus;
  /** This manager was removed from the Raft group. It accepts no changes, and its state is stale. */
  readonly isLeftBehind?: boolean;
}

export interface LeaderAddress {
  readonly nodeId: string;
  readonly addr: string;
}

/** Returns the Raft members, with the API URLs that they have announced. */
export function managersOf(
  tx: ReadTx,
  raft: RaftStatus,
  self: { readonly nodeId: string; readonly apiUrl: string | undefined },
): ManagerInfo[] {
  return raft.members.map(({ nodeId, raftId, addr, role, match: matchIndex, isConnected }) => {
    const apiUrl = nodeId === self.nodeId ? self.apiUrl : tx.get('node', nodeId)?.manager?.apiUrl;
    return defined({
      nodeId,
      raftId,
      addr,
      apiUrl,
      matchIndex,
      isConnected,
      isLearner: role === 'learner' || undefined,
    });
  });
}

export function toManagerAddress({ nodeId, addr, apiUrl }: ManagerInfo): ManagerAddress {
  return defined({ nodeId, addr, apiUrl });
}

/** Converts the Raft status to the form that the edge sees. */
export function toControlPlaneStatus(facts: {
  readonly raft: RaftStatus;
  readonly nodeId: string;
  readonly clusterId: string;
  readonly isLeading: boolean;
  readonly appliedRev: number;
  readonly managers: readonly ManagerInfo[];
}): ControlPlaneStatus {
  const { raft, nodeId, clusterId, isLeading, appliedRev, managers } = facts;
  const leader = managers.find((manager) => manager.nodeId === raft.leader?.nodeId);
  return defined({
    nodeId,
    clusterId,
    raftId: raft.raftId,
    role: roleOf(raft, nodeId),
    term: raft.term,
    isLeader: isLeading,
    isReady: isLeading || (raft.role !== 'leader' && raft.hasQuorum),
    leader,
    managers,
    appliedRev,
    commitRev: raft.commit,
    disk: raft.disk,
    log: defined<LogStatus>({
      entries: Math.max(0, raft.lastIndex - raft.snapshotIndex),
      slowestWriteMs: raft.slowestWriteMs,
    }),
    ...(raft.isRemoved ? { isLeftBehind: true } : {}),
  });
}

function roleOf(raft: RaftStatus, nodeId: string): ControlPlaneStatus['role'] {
  if (raft.role === 'leader') {
    return 'leader';
  }
  if (raft.members.find((member) => member.nodeId === nodeId)?.role === 'learner') {
    return 'learner';
  }
  return raft.role === 'follower' ? 'follower' : 'candidate';
}

/** Returns the error for a write on a follower. Without a leader, the message matches Docker Swarm's. */
export function notLeaderError(status: ControlPlaneStatus | undefined): SwarmError {
  const leader = status?.leader;
  if (leader === undefined || leader.nodeId === status?.nodeId) {
    return new SwarmError(
      'unavailable',
      'The swarm does not have a leader. It is possible that too few managers are online. ' +
        'Make sure more than half of the managers are online.',
    );
  }
  return new SwarmError('not_leader', `this manager is not the leader; the leader is ${leader.addr}`, {
    details: defined({
      leaderAddr: leader.addr,
      leaderApiUrl: leader.apiUrl,
    }),
  });
}

/** Returns the leader's address, unless there is no leader or this manager is the leader. */
export function remoteLeader(status: RaftStatus, ownNodeId: string): LeaderAddress | undefined {
  const { leader } = status;
  return leader === undefined || leader.nodeId === ownNodeId
    ? undefined
    : { nodeId: leader.nodeId, addr: leader.addr };
}

/** The replication lag, in entries, that is normal under continuous writes. */
const LAG_MAX = 500;

/** Whether a manager lags behind the leader's log. */
export function isBehind({ members, commit }: RaftStatus, nodeId: string): boolean {
  const member = members.find((each) => each.nodeId === nodeId);
  return (
    member?.isLeader === false && (member.state === 'snapshot' || commit - (member.match ?? 0) > LAG_MAX)
  );
}

/** Returns the IDs of the nodes whose desired role is manager. */
export function managerIds(tx: ReadTx): string[] {
  return tx
    .list('node')
    .filter(({ spec }) => spec.role === 'manager')
    .map(({ id }) => id);
}
