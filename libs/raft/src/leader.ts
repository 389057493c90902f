import { assert, fail, ok, present, type Result } from '@skep/kernel';

import { encodeMembershipChange } from './codec.ts';
import { ENTRY_OVERHEAD_BYTES, NO_NODE, type Entry, type EntryKind } from './entry.ts';
import { becomeFollower } from './follower.ts';
import { extendLease, holdsLease } from './lease.ts';
import { applyMembershipChange, isJoint, isMember, isVoter, type MembershipChange } from './membership.ts';
import type { Message, MessageOf } from './message.ts';
import { Progress } from './progress.ts';
import { committedIndex, hasQuorum } from './quorum.ts';
import type { RaftState } from './raft-state.ts';
import { handleAck, finishSnapshot } from './replication.ts';

/** The log position of a proposal. It has succeeded once an entry with this index and term is committed. */
export interface Proposed {
  readonly logIndex: number;
  readonly term: number;
}

const EMPTY = new Uint8Array(0);

/** Becomes the leader after winning an election (paper, figure 2, Leaders). */
export function becomeLeader(state: RaftState): void {
  assert(state.role === 'candidate', `invalid transition [${state.role} -> leader]`);
  state.reset(state.term);
  state.role = 'leader';
  state.leaderId = state.id;
  syncProgress(state);
  const self = present(state.progress.get(state.id), 'own progress');
  self.becomeReplicate();
  self.advanceMatch(state.log.stable);
  // The log may hold unapplied membership changes of earlier terms, so block new ones until all of it is applied.
  state.pendingMembershipIndex = state.log.lastIndex;
  // Committing a no-op entry of the new term commits all earlier entries (paper, section 5.4.2, and section 8 for
  // reads).
  appendEntries(state, [EMPTY], 'normal');
}

/** Syncs the progress map with the membership. New followers start in the probe state. */
function syncProgress(state: RaftState): void {
  for (const member of state.membership.members) {
    if (!state.progress.has(member.raftId)) {
      const progress = new Progress(state.log.lastIndex + 1, state.config);
      // Give a new member a full period before CheckQuorum counts it as inactive.
      progress.isRecentlyActive = true;
      state.progress.set(member.raftId, progress);
    }
  }
  for (const raftId of [...state.progress.keys()]) {
    if (!isMember(state.membership, raftId)) {
      state.progress.delete(raftId);
    }
  }
  state.isReplicationDue = true;
}

function appendEntries(state: RaftState, items: readonly Uint8Array[], kind: EntryKind): Proposed {
  const first = state.log.lastIndex + 1;
  const entries: Entry[] = items.map((data, i) => ({
    logIndex: first + i,
    term: state.term,
    kind,
    data,
  }));
  state.log.append(entries);
  state.isReplicationDue = true;
  return { logIndex: first, term: state.term };
}

/**
 * Appends a batch of proposals. Fails with `unavailable` during a leadership transfer, and with `resource_exhausted` if
 * the uncommitted entries exceed their limit.
 */
export function proposeEntries(state: RaftState, items: readonly Uint8Array[]): Result<Proposed> {
  if (state.transferee !== NO_NODE) {
    return fail('unavailable', 'a leadership transfer is in progress; try again');
  }
  if (!state.progress.has(state.id)) {
    return fail('not_leader', 'this member was removed from the Raft group');
  }
  const sizeBytes = items.reduce((sum, data) => sum + data.length + ENTRY_OVERHEAD_BYTES, 0);
  // Always accept a proposal if none is pending, or an oversized one could never succeed.
  if (state.uncommittedBytes > 0 && state.uncommittedBytes + sizeBytes > state.config.uncommittedBytesMax) {
    return fail(
      'resource_exhausted',
      `more than ${String(state.config.uncommittedBytesMax)} bytes are waiting to be committed; try again`,
    );
  }
  state.uncommittedBytes += sizeBytes;
  return ok(appendEntries(state, items, 'normal'));
}

/** Proposes a membership change. Only one may be pending at a time (thesis, section 4.1). */
export function proposeMembershipChange(state: RaftState, change: MembershipChange): Result<Proposed> {
  if (state.pendingMembershipIndex > state.log.applied) {
    return fail('unavailable', 'another membership change is in progress; try again');
  }
  if (state.transferee !== NO_NODE) {
    return fail('unavailable', 'a leadership transfer is in progress; try again');
  }
  const next = applyMembershipChange(state.membership, change);
  if (!next.ok) {
    return next;
  }
  const proposed = appendEntries(state, [encodeMembershipChange(change)], 'membership');
  state.pendingMembershipIndex = proposed.logIndex;
  return ok(proposed);
}

/** Updates the leader's state after a membership change was applied (thesis, sections 4.2.2 and 4.3). */
export function onMembershipApplied(state: RaftState): void {
  syncProgress(state);
  if (!isMember(state.membership, state.id) || !isVoter(state.membership, state.id)) {
    becomeFollower(state, state.term, NO_NODE);
    return;
  }
  if (state.transferee !== NO_NODE && !isVoter(state.membership, state.transferee)) {
    state.transferee = NO_NODE;
  }
  // A smaller quorum may allow the commit index to advance.
  maybeCommit(state);
}

/** Proposes leaving an `autoLeave` joint configuration once it is applied. */
export function maybeLeaveJoint(state: RaftState): void {
  const isDue = isJoint(state.membership) && state.membership.autoLeave;
  if (isDue && state.log.applied >= state.pendingMembershipIndex) {
    const leave: MembershipChange = { transition: 'auto', changes: [] };
    const proposed = appendEntries(state, [encodeMembershipChange(leave)], 'membership');
    state.pendingMembershipIndex = proposed.logIndex;
  }
}

/** Commits up to the quorum's match index if that entry has the current term (paper, section 5.4.2 and figure 8). */
export function maybeCommit(state: RaftState): boolean {
  const logIndex = committedIndex(state.membership, (raftId) => state.progress.get(raftId)?.match ?? 0);
  const isCurrentTerm = state.log.matches(logIndex, state.term);
  if (!isCurrentTerm || !state.log.commitTo(Math.min(logIndex, state.log.lastIndex))) {
    return false;
  }
  state.isReplicationDue = true;
  return true;
}

/** Advances the leader's own match index after a write. It counts toward the quorum only for durable entries. */
export function acknowledgeOwnWrite(state: RaftState): void {
  const self = state.progress.get(state.id);
  if (self?.advanceMatch(state.log.stable) === true) {
    maybeCommit(state);
  }
}

export function tickLeader(state: RaftState): void {
  state.heartbeatElapsed += 1;
  state.electionElapsed += 1;
  state.leaderTicks += 1;
  if (state.electionElapsed >= state.config.electionTicks) {
    state.electionElapsed = 0;
    // Abort a leadership transfer that has not finished within an election timeout.
    state.transferee = NO_NODE;
    if (state.config.useCheckQuorum && !checkQuorum(state)) {
      becomeFollower(state, state.term, NO_NODE);
      return;
    }
  }
  if (state.heartbeatElapsed >= state.config.heartbeatTicks) {
    if (state.config.readMode === 'lease' && hasCommittedInTerm(state)) {
      // Each heartbeat renews the lease.
      startRound(state);
    }
    broadcastHeartbeat(state);
  }
}

function checkQuorum(state: RaftState): boolean {
  const isQuorumActive = hasQuorum(
    state.membership,
    (raftId) => raftId === state.id || state.progress.get(raftId)?.isRecentlyActive === true,
  );
  for (const progress of state.progress.values()) {
    progress.wasActive = progress.isRecentlyActive;
    progress.isRecentlyActive = false;
  }
  return isQuorumActive;
}

export function broadcastHeartbeat(state: RaftState): void {
  state.heartbeatElapsed = 0;
  for (const [raftId, progress] of state.progress) {
    if (raftId !== state.id) {
      // Cap at the match index, because the follower commits this index without checking its log.
      const commit = Math.min(progress.match, state.log.commit);
      state.send(raftId, { type: 'heartbeat', commit, readRound: state.reads.pendingRound });
    }
  }
}

export function stepLeader(state: RaftState, message: Message): void {
  switch (message.type) {
    case 'appendReply':
      onAppendReply(state, message);
      break;
    case 'heartbeatReply':
      onHeartbeatReply(state, message);
      break;
    case 'forward':
      proposeEntries(state, message.proposals);
      break;
    case 'readIndex':
      addRead(state, message.from, message.context);
      break;
    case 'transfer':
      transferTo(state, message.transferee);
      break;
    default:
      assert(
        message.type !== 'append' && message.type !== 'heartbeat' && message.type !== 'snapshot',
        `two leaders in term ${String(state.term)}: ${String(state.id)} and ${String(message.from)}`,
      );
      break;
  }
}

function onAppendReply(state: RaftState, message: MessageOf<'appendReply'>): void {
  const progress = state.progress.get(message.from);
  if (progress === undefined) {
    return;
  }
  progress.isRecentlyActive = true;
  if (message.isRejected) {
    const hint = state.log.findConflictByTerm(message.hintIndex, message.hintTerm);
    if (progress.decrementNext(message.logIndex, hint.logIndex)) {
      if (progress.state === 'replicate') {
        progress.becomeProbe();
      }
      state.isReplicationDue = true;
    }
    return;
  }
  if (!handleAck(state, progress, message.logIndex)) {
    return;
  }
  maybeCommit(state);
  state.isReplicationDue = true;
  if (message.from === state.transferee && progress.match === state.log.lastIndex) {
    sendTimeoutNow(state, state.transferee);
  }
}

function onHeartbeatReply(state: RaftState, message: MessageOf<'heartbeatReply'>): void {
  const progress = state.progress.get(message.from);
  if (progress === undefined) {
    return;
  }
  progress.isRecentlyActive = true;
  progress.isProbeSent = false;
  if (progress.match < state.log.lastIndex || progress.state === 'probe') {
    // Appends or their acknowledgements may have been lost. An empty append finds out.
    progress.isProbeDue = true;
    state.isReplicationDue = true;
  }
  if (message.from === state.transferee && progress.match === state.log.lastIndex) {
    // Resend: TimeoutNow was lost, or arrived before the transferee knew that it is a voter.
    sendTimeoutNow(state, state.transferee);
  }
  state.reads.acknowledge(message.readRound, message.from);
  releaseReads(state);
}

/** Moves an unreachable follower to the probe state. */
export function onUnreachable(state: RaftState, raftId: number): void {
  const progress = state.progress.get(raftId);
  if (progress?.state === 'replicate') {
    progress.becomeProbe();
  }
}

/** Handles the delivery result of a snapshot for `raftId`. */
export function onSnapshotSent(state: RaftState, raftId: number, hasArrived: boolean): void {
  const progress = state.progress.get(raftId);
  if (progress?.state === 'snapshot') {
    finishSnapshot(progress, hasArrived);
  }
}

/** Starts a leadership transfer to a voter, which first has to catch up (thesis, section 3.10). */
export function transferTo(state: RaftState, transferee: number): void {
  const progress = state.progress.get(transferee);
  if (
    progress === undefined ||
    transferee === state.id ||
    transferee === state.transferee ||
    !isVoter(state.membership, transferee)
  ) {
    return;
  }
  state.electionElapsed = 0;
  state.transferee = transferee;
  if (progress.match === state.log.lastIndex) {
    sendTimeoutNow(state, transferee);
  } else {
    progress.isProbeSent = false;
    progress.isProbeDue = true;
    state.isReplicationDue = true;
  }
}

function sendTimeoutNow(state: RaftState, transferee: number): void {
  // A transfer campaign overrides leases, and the message may be delayed, so give up the lease for this term.
  state.hasForfeitedLease = true;
  state.send(transferee, { type: 'timeoutNow' });
}

/** Queues a linearizable read. Returns false if the queue is full. */
export function addRead(state: RaftState, from: number, context: number): boolean {
  if (state.reads.size >= state.config.pendingReadsMax) {
    return false;
  }
  state.reads.add({ from, context });
  return true;
}

/** Whether reads are queued and can start. The leader must first commit an entry in its term (thesis, section 6.4). */
export function canStartReads(state: RaftState): boolean {
  return state.reads.hasWaiting && hasCommittedInTerm(state);
}

function hasCommittedInTerm(state: RaftState): boolean {
  return state.log.termAt(state.log.commit) === state.term;
}

/** Starts one heartbeat round for all queued reads. A sole voter or a leader with a lease confirms them immediately. */
export function startReads(state: RaftState): void {
  const isOnlyVoter = hasQuorum(state.membership, (raftId) => raftId === state.id);
  if (isOnlyVoter || holdsLease(state)) {
    for (const request of state.reads.takeWaiting()) {
      respondToRead(state, request.from, request.context, state.log.commit);
    }
    return;
  }
  startRound(state);
  broadcastHeartbeat(state);
}

function startRound(state: RaftState): void {
  const { id: self, leaderTicks: sentTick, log } = state;
  state.reads.startRound({ logIndex: log.commit, self, sentTick });
}

function releaseReads(state: RaftState): void {
  const confirmed = state.reads.takeConfirmed((acks) =>
    hasQuorum(state.membership, (raftId) => acks.has(raftId)),
  );
  for (const round of confirmed) {
    extendLease(state, round.sentTick);
    for (const request of round.requests) {
      respondToRead(state, request.from, request.context, round.logIndex);
    }
  }
}

function respondToRead(state: RaftState, to: number, context: number, logIndex: number): void {
  if (to === state.id) {
    state.readStates.push({ context, logIndex });
  } else {
    state.send(to, { type: 'readIndexReply', context, logIndex });
  }
}
