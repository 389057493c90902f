import { fail, ok, type Result } from '@skep/kernel';

/** A member of the Raft cluster. `addr` is the `host:port` of its manager port. */
export interface Member {
  readonly raftId: number;
  readonly nodeId: string;
  readonly addr: string;
}

/**
 * The cluster configuration (Raft thesis, chapter 4). Lists are sorted by ID, so that the encoding is canonical. A
 * non-empty `votersOutgoing` means a joint configuration (section 4.3).
 */
export interface Membership {
  readonly voters: readonly number[];
  readonly votersOutgoing: readonly number[];
  readonly learners: readonly number[];
  /** Voters of the outgoing half that become learners when the joint configuration is left. */
  readonly learnersNext: readonly number[];
  /** Whether the leader leaves the joint configuration automatically once it is applied. */
  readonly autoLeave: boolean;
  readonly members: readonly Member[];
  /** The last {@link REMOVED_IDS_MAX} removed IDs, oldest first. They cannot rejoin. */
  readonly removed: readonly number[];
}

export type MemberChange =
  | { readonly kind: 'addVoter'; readonly member: Member }
  | { readonly kind: 'addLearner'; readonly member: Member }
  | { readonly kind: 'update'; readonly member: Member }
  | { readonly kind: 'remove'; readonly raftId: number };

/**
 * A configuration change, like etcd's ConfChangeV2. `auto` is a simple change if at most one voter changes, and
 * otherwise uses a joint configuration that is left automatically. `joint` and `jointExplicit` force joint consensus;
 * the latter must be left explicitly. An empty change leaves the joint configuration.
 */
export interface MembershipChange {
  readonly transition: 'auto' | 'joint' | 'jointExplicit';
  readonly changes: readonly MemberChange[];
}

export const REMOVED_IDS_MAX = 256;

export const EMPTY_MEMBERSHIP: Membership = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
  members: [],
  removed: [],
};

/** Returns the membership of a new cluster with these voters. */
export function initialMembership(members: readonly Member[]): Membership {
  const sorted = [...members].sort((a, b) => a.raftId - b.raftId);
  return { ...EMPTY_MEMBERSHIP, voters: sorted.map((member) => member.raftId), members: sorted };
}

export function isJoint(membership: Membership): boolean {
  return membership.votersOutgoing.length > 0;
}

/** Whether `raftId` is a voter in either half of the configuration. */
export function isVoter(membership: Membership, raftId: number): boolean {
  return membership.voters.includes(raftId) || membership.votersOutgoing.includes(raftId);
}

/** Whether `raftId` is a voter or a learner. */
export function isMember(membership: Membership, raftId: number): boolean {
  return membership.members.some((member) => member.raftId === raftId);
}

/** Returns the voters of both halves, sorted and without duplicates. */
export function allVoters(membership: Membership): readonly number[] {
  return sortedIds(new Set([...membership.voters, ...membership.votersOutgoing]));
}

/** Returns the next membership, or an error if the change is invalid. Deterministic, so all members agree. */
export function applyMembershipChange(membership: Membership, change: MembershipChange): Result<Membership> {
  if (change.changes.length === 0) {
    return leaveJoint(membership);
  }
  if (isJoint(membership)) {
    return fail(
      'failed_precondition',
      'a membership change is in progress; wait until the group leaves the joint configuration',
    );
  }
  const problem = validateChanges(membership, change.changes);
  if (problem !== undefined) {
    return fail('failed_precondition', problem);
  }
  // The initial voters have no previous configuration, so they need no joint consensus.
  const isFirst = membership.voters.length === 0;
  const isSimple = change.transition === 'auto' && voterChangeCount(membership, change.changes) <= 1;
  const needsJoint = !isFirst && !isSimple;
  const builder = new MembershipBuilder(membership);
  if (needsJoint) {
    builder.outgoing = new Set(builder.incoming);
  }
  for (const item of change.changes) {
    builder.apply(item);
  }
  if (builder.incoming.size === 0) {
    return fail('failed_precondition', 'the change would leave no voter; keep at least one');
  }
  return ok(builder.finish(needsJoint && change.transition !== 'jointExplicit'));
}

function leaveJoint(membership: Membership): Result<Membership> {
  if (!isJoint(membership)) {
    return fail('failed_precondition', 'the group is not in a joint configuration');
  }
  const builder = new MembershipBuilder(membership);
  builder.outgoing = new Set();
  for (const raftId of builder.learnersNext) {
    builder.learners.add(raftId);
  }
  builder.learnersNext.clear();
  return ok(builder.finish(false));
}

function validateChanges(membership: Membership, changes: readonly MemberChange[]): string | undefined {
  const seen = new Set<number>();
  for (const change of changes) {
    const raftId = change.kind === 'remove' ? change.raftId : change.member.raftId;
    const label = String(raftId);
    if (!Number.isSafeInteger(raftId) || raftId <= 0) {
      return `raft id ${label} is not a positive integer`;
    }
    if (seen.has(raftId)) {
      return `member ${label} is changed twice in one step`;
    }
    seen.add(raftId);
    const isPresent = isMember(membership, raftId);
    if ((change.kind === 'remove' || change.kind === 'update') && !isPresent) {
      return `member ${label} is not part of the group`;
    }
    if (change.kind !== 'remove' && membership.removed.includes(raftId)) {
      return `member ${label} was removed; it needs a new raft id to rejoin`;
    }
  }
  return undefined;
}

function voterChangeCount(membership: Membership, changes: readonly MemberChange[]): number {
  const builder = new MembershipBuilder(membership);
  for (const change of changes) {
    builder.apply(change);
  }
  const before = new Set(membership.voters);
  const removedCount = membership.voters.filter((raftId) => !builder.incoming.has(raftId)).length;
  return removedCount + [...builder.incoming].filter((raftId) => !before.has(raftId)).length;
}

/** Mutable form of a membership while changes are applied. */
class MembershipBuilder {
  readonly incoming: Set<number>;
  outgoing: Set<number>;
  readonly learners: Set<number>;
  readonly learnersNext: Set<number>;
  readonly #members: Map<number, Member>;
  readonly #removed: readonly number[];

  constructor(from: Membership) {
    this.incoming = new Set(from.voters);
    this.outgoing = new Set(from.votersOutgoing);
    this.learners = new Set(from.learners);
    this.learnersNext = new Set(from.learnersNext);
    this.#members = new Map(from.members.map((member) => [member.raftId, member]));
    this.#removed = from.removed;
  }

  apply(change: MemberChange): void {
    if (change.kind === 'remove') {
      this.#drop(change.raftId);
      return;
    }
    const { member } = change;
    this.#members.set(member.raftId, member);
    if (change.kind === 'addVoter') {
      this.#drop(member.raftId);
      this.incoming.add(member.raftId);
    } else if (change.kind === 'addLearner') {
      this.#drop(member.raftId);
      // An outgoing voter cannot also be a learner. It becomes one when the joint configuration is left.
      const target = this.outgoing.has(member.raftId) ? this.learnersNext : this.learners;
      target.add(member.raftId);
    }
  }

  #drop(raftId: number): void {
    this.incoming.delete(raftId);
    this.learners.delete(raftId);
    this.learnersNext.delete(raftId);
  }

  finish(autoLeave: boolean): Membership {
    const present = new Set([...this.incoming, ...this.outgoing, ...this.learners, ...this.learnersNext]);
    const removedIds = sortedIds(new Set(this.#members.keys())).filter((raftId) => !present.has(raftId));
    return {
      voters: sortedIds(this.incoming),
      votersOutgoing: sortedIds(this.outgoing),
      learners: sortedIds(this.learners),
      learnersNext: sortedIds(this.learnersNext),
      autoLeave,
      members: [...this.#members.values()]
        .filter((member) => present.has(member.raftId))
        .sort((a, b) => a.raftId - b.raftId),
      removed: [...this.#removed, ...removedIds].slice(-REMOVED_IDS_MAX),
    };
  }
}

function sortedIds(ids: ReadonlySet<number>): readonly number[] {
  return [...ids].sort((a, b) => a - b);
}
