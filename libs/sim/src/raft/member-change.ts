import type { Prng } from '@skep/kernel';
import { isVoter, type Member, type MemberChange, type Membership } from '@skep/raft';

/** Draws a random membership change. Returns undefined if it does not apply to the group. */
export function drawMemberChange(
  random: Prng,
  membership: Membership,
  options: {
    /** The member that can be added, or undefined if the group is full. */
    readonly newcomer: Member | undefined;
    readonly memberOf: (raftId: number) => Member;
  },
): MemberChange | undefined {
  const { members, voters, learners } = membership;
  const kind = random.pick(['add', 'promote', 'promote', 'remove', 'demote', 'update']);
  const target = members.length === 0 ? undefined : random.pick(members);
  if (kind === 'add' && options.newcomer !== undefined) {
    return { kind: random.pick(['addLearner', 'addVoter']), member: options.newcomer };
  }
  if (kind === 'promote' && learners.length > 0) {
    return { kind: 'addVoter', member: options.memberOf(random.pick(learners)) };
  }
  if (target === undefined || voters.length < 2) {
    return undefined;
  }
  switch (kind) {
    case 'remove':
      return { kind: 'remove', raftId: target.raftId };
    case 'demote':
      return isVoter(membership, target.raftId) ? { kind: 'addLearner', member: target } : undefined;
    case 'update':
      return { kind: 'update', member: { ...target, addr: `${target.addr}9` } };
    default:
      return undefined;
  }
}
