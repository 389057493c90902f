import type { RaftView } from '@skep/contract';

type Member = Pick<RaftView['members'][number], 'nodeId' | 'role' | 'reachability' | 'isLeader'>;

/** Returns why removing a manager would lose quorum, or undefined if it is safe. */
export function removalBlocker(members: readonly Member[], nodeId: string): string | undefined {
  const voters = members.filter(({ role }) => role === 'voter');
  if (!voters.some((member) => member.nodeId === nodeId)) {
    return undefined;
  }
  const others = voters.filter((member) => member.nodeId !== nodeId);
  if (others.length === 0) {
    return 'it is the only manager; promote another node first, or dissolve the cluster with "swarm leave --force" on that host';
  }
  const reachable = others.filter(({ isLeader, reachability }) => isLeader || reachability === 'reachable');
  const quorum = Math.floor(others.length / 2) + 1;
  return reachable.length >= quorum
    ? undefined
    : `without it, ${String(reachable.length)} of ${String(others.length)} managers would be reachable, and quorum requires ${String(quorum)}; ` +
        'recover the unreachable managers first (see "swarm doctor")';
}
