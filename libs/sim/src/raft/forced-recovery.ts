import { membershipAtEnd, soleSurvivorEntries } from '@skep/controlplane/parts';
import { isSwarmError, type Prng } from '@skep/kernel';
import type { Entry, HardState, Member, Membership, StoredState } from '@skep/raft';

import type { SimApplication } from '../core/sim-application.ts';
import type { SimMember } from './sim-member.ts';

type AnyMember = SimMember<SimApplication>;

/**
 * Simulates disaster recovery. Crashes all members, then forces a new single-member group on one of them. The survivor
 * is a member according to the newest log, but its own log may be far behind.
 *
 * Returns undefined if a leader has removed itself before any other member learned that it was added. The Raft library
 * allows that, but managers do not (`planMembershipRequest`).
 */
export function recoverByForce(
  members: readonly AnyMember[],
  random: Prng,
  selfOf: (raftId: number) => Member,
): { readonly survivor: AnyMember; readonly lost: readonly AnyMember[] } | undefined {
  for (const member of members) {
    if (member.isUp) {
      member.crash();
    }
    member.disk.unflip();
  }
  const newest = newestLog(members);
  const managers = new Set(newest?.membership.members.map(({ raftId }) => raftId));
  const candidates = random.shuffle(members.filter(({ raftId }) => managers.has(raftId)));
  // Often choose the member with the shortest log, which may not know the other members.
  const order = random.chance(0.5) ? candidates.sort((a, b) => lastIndexOf(a) - lastIndexOf(b)) : candidates;
  for (const survivor of order) {
    const stored = survivor.disk.load();
    const entries = recoveryEntries(stored, selfOf(survivor.raftId));
    const last = entries?.at(-1);
    if (entries !== undefined) {
      const hardState: HardState =
        last === undefined ? stored.hardState : { term: last.term, vote: 0, commit: last.logIndex };
      survivor.disk.format({ hardState, entries });
      return { survivor, lost: members.filter((member) => member !== survivor) };
    }
  }
  if (newest !== undefined && !newest.membership.voters.includes(newest.raftId)) {
    return undefined;
  }
  throw new Error('no member is part of its own group');
}

function lastIndexOf({ disk }: AnyMember): number {
  const { entries, snapshot } = disk.load();
  return entries.at(-1)?.logIndex ?? snapshot?.logIndex ?? 0;
}

/** Returns the owner and the membership of the most up-to-date log, which contains every committed entry. */
function newestLog(
  members: readonly AnyMember[],
): { readonly raftId: number; readonly membership: Membership } | undefined {
  const newest = members
    .map(({ raftId, disk }) => ({ raftId, stored: disk.load() }))
    .map(({ raftId, stored }) => ({
      raftId,
      stored,
      last: stored.entries.at(-1) ?? stored.snapshot ?? { term: 0, logIndex: 0 },
    }))
    .sort((a, b) => b.last.term - a.last.term || b.last.logIndex - a.last.logIndex)[0];
  return newest === undefined
    ? undefined
    : { raftId: newest.raftId, membership: membershipAtEnd(newest.stored) };
}

/** Returns the entries that make `self` the only member, or undefined if it was removed from the group. */
function recoveryEntries(stored: StoredState, self: Member): readonly Entry[] | undefined {
  try {
    return soleSurvivorEntries(stored, self);
  } catch (error) {
    if (isSwarmError(error, 'failed_precondition')) {
      return undefined;
    }
    throw error;
  }
}
