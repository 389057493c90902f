import type { RaftView } from '@skep/contract';
import type { ViewState } from '@skep/reasons';

export type Member = RaftView['members'][number];

/** Lag in entries that is normal under continuous writes. */
const LAG_MAX = 500;

export interface QuorumStatus {
  readonly managers: number;
  readonly reachable: number;
  readonly lost: number;
  /** Number of further failures that the cluster tolerates. */
  readonly mayFail: number;
  /** Number of managers that must return to restore quorum. */
  readonly missing: number;
}

export function quorumStatusOf({
  members,
  hasQuorum = true,
}: Pick<RaftView, 'members'> & { readonly hasQuorum?: boolean }): QuorumStatus {
  const voters = members.filter(({ role }) => role === 'voter');
  // With a leader, only a manager that has just joined is unknown.
  const reachable = voters.filter(
    ({ reachability }) => reachability === 'reachable' || (hasQuorum && reachability === 'unknown'),
  ).length;
  const majority = Math.floor(voters.length / 2) + 1;
  return {
    managers: voters.length,
    reachable,
    lost: voters.length - reachable,
    mayFail: Math.max(0, reachable - majority),
    missing: Math.max(0, majority - reachable),
  };
}

/** Returns a member's lag in entries, or undefined if the view is not from the leader. */
export function lagOf(member: Member, { commitIndex }: Pick<RaftView, 'commitIndex'>): number | undefined {
  if (member.matchIndex === undefined) {
    return undefined;
  }
  // The leader has every committed entry.
  return member.isLeader ? 0 : Math.max(0, commitIndex - member.matchIndex);
}

export function memberState(member: Member, raft: Pick<RaftView, 'commitIndex'>): ViewState {
  if (member.reachability === 'unreachable') {
    return { family: 'bad', glyph: 'failed', label: 'manager.unreachable' };
  }
  if ((lagOf(member, raft) ?? 0) > LAG_MAX) {
    return { family: 'go', glyph: 'starting', label: 'manager.catchingUp' };
  }
  return member.reachability === 'unknown'
    ? { family: 'off', glyph: 'unknown', label: 'manager.unknown' }
    : { family: 'ok', glyph: 'running', label: 'manager.reachable' };
}

export type LogStats = NonNullable<RaftView['log']>;

/** Indexes log statistics by node. Each manager reports only its own log. */
export function logsOf(views: readonly Pick<RaftView, 'nodeId' | 'log'>[]): ReadonlyMap<string, LogStats> {
  return new Map(views.flatMap(({ nodeId, log }) => (log === undefined ? [] : [[nodeId, log] as const])));
}
