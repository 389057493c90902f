import { assert, fail, ok, present, type Result } from '@skep/kernel';

import { countOwnVote } from './candidate.ts';
import { decodeMembershipChange } from './codec.ts';
import { validateConfig, type RaftConfig } from './config.ts';
import { NO_NODE, entrySizeBytes, type Entry, type HardState } from './entry.ts';
import { becomeFollower } from './follower.ts';
import {
  acknowledgeOwnWrite,
  addRead,
  canStartReads,
  maybeLeaveJoint,
  onMembershipApplied,
  onSnapshotSent,
  onUnreachable,
  proposeEntries,
  proposeMembershipChange,
  startReads,
  type Proposed,
} from './leader.ts';
import {
  EMPTY_MEMBERSHIP,
  applyMembershipChange,
  type Membership,
  type MembershipChange,
} from './membership.ts';
import type { Message } from './message.ts';
import type { ProgressState } from './progress.ts';
import { hasQuorum } from './quorum.ts';
import { RaftLog } from './raft-log.ts';
import { RaftState, type Role } from './raft-state.ts';
import type { ReadState } from './read-index.ts';
import { replicate } from './replication.ts';
import type { Snapshot, SnapshotMeta } from './snapshot.ts';
import { abortStaleCampaign, startCampaign, step, tick } from './step.ts';

/** Volatile state that need not be persisted. */
export interface SoftState {
  readonly role: Role;
  readonly leaderId: number;
}

/**
 * The work that the host must do, in this order:
 * 1. Send `messages`. This may run in parallel with step 2.
 * 2. Persist atomically: `snapshot`, which replaces the log; then `entries`, which overwrite any stored entries from
 * their first index; then `hardState`. If `mustSync` is false, `hardState` may wait for the next write.
 * 3. Once this and all earlier writes are durable, send `messagesAfterWrite` and call `advance()`.
 * `committed` and `readStates` do not depend on the write, because their entries are already durable. Deliver them to
 * the application in order. Deliver a `snapshot` after its write and before any later `committed`.
 * Several `Ready` may be outstanding. Each needs one `advance()`, in order.
 */
export interface Ready {
  readonly softState: SoftState | undefined;
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly mustSync: boolean;
  readonly messages: readonly Message[];
  readonly messagesAfterWrite: readonly Message[];
  readonly committed: readonly Entry[];
  /** The new membership, if `committed` or `snapshot` changed it. */
  readonly membership: Membership | undefined;
  readonly readStates: readonly ReadState[];
}

/** The persisted state from which a node restarts. */
export interface StoredState {
  readonly hardState: HardState;
  readonly snapshot: SnapshotMeta | undefined;
  /** All entries after the snapshot, without a gap. */
  readonly entries: readonly Entry[];
}

export interface FollowerStatus {
  readonly raftId: number;
  readonly match: number;
  readonly next: number;
  readonly state: ProgressState;
  readonly isRecentlyActive: boolean;
  readonly inflightCount: number;
}

export interface RaftNodeStatus extends SoftState {
  readonly raftId: number;
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  readonly lastIndex: number;
  readonly firstIndex: number;
  readonly transferee: number;
  readonly membership: Membership;
  /** Only on the leader. */
  readonly followers: readonly FollowerStatus[];
}

interface PendingWrite {
  readonly term: number;
  readonly snapshotIndex: number | undefined;
  readonly ownVote: boolean;
}

const EMPTY_HARD_STATE: HardState = { term: 0, vote: NO_NODE, commit: 0 };

/**
 * One member of a Raft cluster, as a deterministic state machine without I/O, like etcd's RawNode. Its inputs are
 * `step`, `tick` and requests, and its output is {@link Ready}. The same inputs and random source always give the same
 * output.
 */
export class RaftNode {
  readonly #state: RaftState;
  readonly #writes: PendingWrite[] = [];
  #lastHardState: HardState;
  #lastSoftState: SoftState = { role: 'follower', leaderId: NO_NODE };
  /** Memberships by the index at which they took effect, oldest first. Needed for snapshots at earlier indexes. */
  #history: { readonly logIndex: number; readonly membership: Membership }[];

  /** @throws SwarmError `invalid_argument` when the configuration is not valid. */
  constructor(config: RaftConfig, stored?: StoredState) {
    validateConfig(config);
    const hardState = stored?.hardState ?? EMPTY_HARD_STATE;
    const snapshot = stored?.snapshot;
    const membership = snapshot?.membership ?? EMPTY_MEMBERSHIP;
    const commit = Math.max(hardState.commit, snapshot?.logIndex ?? 0);
    const log = new RaftLog(snapshot, stored?.entries ?? [], commit);
    this.#state = new RaftState({ config, log, hardState, membership });
    this.#state.randomizeElectionTimeout();
    this.#lastHardState = hardState;
    this.#history = [{ logIndex: snapshot?.logIndex ?? 0, membership }];
  }

  get raftId(): number {
    return this.#state.id;
  }

  get isLeader(): boolean {
    return this.#state.role === 'leader';
  }

  get leaderId(): number {
    return this.#state.leaderId;
  }

  get term(): number {
    return this.#state.term;
  }

  get membership(): Membership {
    return this.#state.membership;
  }

  /** Returns the term of the entry at `logIndex`, or undefined if it is compacted or beyond the log. */
  termAt(logIndex: number): number | undefined {
    return this.#state.log.termAt(logIndex);
  }

  /** Advances the state machine with a message from another member. */
  step(message: Message): void {
    step(this.#state, message);
  }

  /** Advances the logical clock by one tick. */
  tick(): void {
    tick(this.#state);
  }

  /** Starts an election now. */
  campaign(): void {
    startCampaign(this.#state);
  }

  /** Proposes data. The result is the entry's log position; the entry is not committed yet. */
  propose(data: Uint8Array): Result<Proposed> {
    return this.proposeBatch([data]);
  }

  /** Proposes a batch. The entries get consecutive indexes, starting at the returned one. */
  proposeBatch(items: readonly Uint8Array[]): Result<Proposed> {
    const state = this.#state;
    assert(items.length > 0, 'a batch of proposals must not be empty');
    if (state.role === 'leader') {
      return proposeEntries(state, items);
    }
    if (state.config.forwardProposals && state.leaderId !== NO_NODE) {
      state.send(state.leaderId, { type: 'forward', proposals: items }, 0);
      return ok({ logIndex: 0, term: 0 });
    }
    return this.#notLeader();
  }

  /** Proposes a membership change. Only the leader accepts it, and only one at a time. */
  proposeMembership(change: MembershipChange): Result<Proposed> {
    return this.isLeader ? proposeMembershipChange(this.#state, change) : this.#notLeader();
  }

  /** Requests a linearizable read. The index to wait for arrives in `Ready.readStates` with the same `context`. */
  readIndex(context: number): Result<void> {
    const state = this.#state;
    if (state.role === 'leader') {
      return addRead(state, state.id, context)
        ? ok(undefined)
        : fail('resource_exhausted', 'too many reads are waiting for confirmation; try again');
    }
    if (state.leaderId === NO_NODE) {
      return this.#notLeader();
    }
    state.send(state.leaderId, { type: 'readIndex', context }, 0);
    return ok(undefined);
  }

  /** Requests a leadership transfer, from any member. It is ignored if `transferee` cannot take over. */
  transferLeadership(transferee: number): void {
    const { id } = this.#state;
    step(this.#state, { type: 'transfer', transferee, from: id, to: id, term: 0 });
  }

  /** Keeps this member from becoming the leader while its host cannot serve as one. It still follows and votes. */
  setCampaignDisabled(isDisabled: boolean): void {
    this.#state.isCampaignDisabled = isDisabled;
    abortStaleCampaign(this.#state);
  }

  /** Makes a leader a follower in the same term. The next leader may still commit its proposals. */
  stepDown(): void {
    const state = this.#state;
    if (state.role === 'leader') {
      becomeFollower(state, state.term, NO_NODE);
    }
  }

  /** Sends the commit index to the followers that have not received it. See `piggybackCommit`. */
  broadcastCommit(): void {
    const state = this.#state;
    if (state.role === 'leader') {
      state.isCommitBroadcastDue = true;
      state.isReplicationDue = true;
    }
  }

  /** Reports that the host could not reach `raftId`. */
  reportUnreachable(raftId: number): void {
    onUnreachable(this.#state, raftId);
  }

  /** Reports whether a snapshot was delivered. Replication to that follower is paused until this is called. */
  reportSnapshot(raftId: number, hasArrived: boolean): void {
    onSnapshotSent(this.#state, raftId, hasArrived);
  }

  #notLeader(): Result<never> {
    const { leaderId } = this.#state;
    return leaderId === NO_NODE
      ? fail('unavailable', 'the cluster has no leader; try again', {
          details: { leaderId: null },
        })
      : fail('not_leader', 'this manager is not the leader', { details: { leaderId } });
  }

  /** Whether {@link ready} has pending work. */
  hasReady(): boolean {
    const state = this.#state;
    return (
      state.outbox.length > 0 ||
      state.outboxAfterWrite.length > 0 ||
      state.readStates.length > 0 ||
      state.log.hasUnstable ||
      (state.log.hasCommittedToApply && !state.isApplyPaused) ||
      this.#isLeaderWorkDue() ||
      this.#changedHardState() !== undefined ||
      this.#changedSoftState() !== undefined
    );
  }

  #isLeaderWorkDue(): boolean {
    const state = this.#state;
    return state.role === 'leader' && (state.isReplicationDue || canStartReads(state));
  }

  #changedHardState(): HardState | undefined {
    const { term, vote, log } = this.#state;
    const last = this.#lastHardState;
    const isSame = last.term === term && last.vote === vote && last.commit === log.commit;
    return isSame ? undefined : { term, vote, commit: log.commit };
  }

  #changedSoftState(): SoftState | undefined {
    const { role, leaderId } = this.#state;
    const last = this.#lastSoftState;
    return last.role === role && last.leaderId === leaderId ? undefined : { role, leaderId };
  }

  /** Returns the pending work. See {@link Ready} for the host's obligations. */
  ready(): Ready {
    const state = this.#state;
    const membershipBefore = state.membership;
    const committed = this.#takeCommitted();
    this.#runLeaderWork();
    const { entries, snapshot } = state.log.startWrite();
    if (snapshot !== undefined) {
      this.#history = [{ logIndex: snapshot.meta.logIndex, membership: snapshot.meta.membership }];
    }
    const hardState = this.#changedHardState();
    const last = this.#lastHardState;
    const isVoteNew =
      hardState !== undefined && (hardState.term !== last.term || hardState.vote !== last.vote);
    // Sync a commit index that covers a membership change: after a restart, there may be no leader to learn it from.
    const isMembershipNew = hardState !== undefined && state.log.hasCommittedMembershipAfter(last.commit);
    const softState = this.#changedSoftState();
    this.#lastHardState = hardState ?? last;
    this.#lastSoftState = softState ?? this.#lastSoftState;
    this.#writes.push({
      term: state.term,
      snapshotIndex: snapshot?.meta.logIndex,
      ownVote: isVoteNew && hardState.vote === state.id,
    });
    const ready: Ready = {
      softState,
      hardState,
      entries,
      snapshot,
      mustSync: isVoteNew || isMembershipNew || entries.length > 0 || snapshot !== undefined,
      messages: state.outbox,
      messagesAfterWrite: state.outboxAfterWrite,
      committed,
      membership:
        snapshot !== undefined || state.membership !== membershipBefore ? state.membership : undefined,
      readStates: state.readStates,
    };
    state.outbox = [];
    state.outboxAfterWrite = [];
    state.readStates = [];
    return ready;
  }

  #runLeaderWork(): void {
    const state = this.#state;
    if (state.role !== 'leader') {
      return;
    }
    if (canStartReads(state)) {
      startReads(state);
    }
    if (state.isReplicationDue) {
      replicate(state);
    }
  }

  #takeCommitted(): readonly Entry[] {
    const state = this.#state;
    if (state.isApplyPaused) {
      return [];
    }
    const committed = state.log.takeCommitted(state.config.committedBytesMax);
    for (const entry of committed) {
      state.uncommittedBytes = Math.max(0, state.uncommittedBytes - entrySizeBytes(entry));
      if (entry.kind === 'membership') {
        this.#applyMembership(entry);
      }
    }
    if (state.role === 'leader' && committed.length > 0) {
      maybeLeaveJoint(state);
    }
    return committed;
  }

  #applyMembership(entry: Entry): void {
    const state = this.#state;
    const next = applyMembershipChange(state.membership, decodeMembershipChange(entry.data));
    if (!next.ok) {
      // Every member rejects the change for the same reason, so ignoring it is safe.
      return;
    }
    state.membership = next.value;
    this.#history.push({ logIndex: entry.logIndex, membership: next.value });
    if (state.role === 'leader') {
      onMembershipApplied(state);
    } else {
      abortStaleCampaign(state);
    }
  }

  /** Acknowledges that the host has processed the oldest outstanding {@link Ready}. */
  advance(): void {
    const state = this.#state;
    const write = present(this.#writes.shift(), 'outstanding ready');
    state.log.finishWrite(write.snapshotIndex);
    state.durableTerm = Math.max(state.durableTerm, write.term);
    if (write.ownVote) {
      countOwnVote(state, write.term);
    }
    if (state.role === 'leader') {
      acknowledgeOwnWrite(state);
    }
  }

  /** Pauses or resumes the delivery of committed entries, as backpressure from a slow application. */
  setApplyPaused(isPaused: boolean): void {
    this.#state.isApplyPaused = isPaused;
  }

  /** Frees the in-memory snapshot data, for a host that sends snapshots from a file. */
  releaseSnapshotData(): void {
    this.#state.log.releaseSnapshotData();
  }

  /** Whether a quorum is active or, on a follower, whether a leader is known. */
  get hasQuorum(): boolean {
    const state = this.#state;
    if (state.role !== 'leader') {
      return state.leaderId !== NO_NODE;
    }
    const isActive = (raftId: number): boolean =>
      raftId === state.id || state.progress.get(raftId)?.isActive === true;
    return hasQuorum(state.membership, isActive);
  }

  /** Returns the membership in effect at `logIndex`, which must not be compacted. */
  membershipAt(logIndex: number): Membership {
    const found = this.#history.findLast((item) => item.logIndex <= logIndex);
    return present(found, `membership at ${String(logIndex)}`).membership;
  }

  /** Returns the metadata for a snapshot at `logIndex`, which must be applied and not compacted. */
  snapshotMetaAt(logIndex: number): SnapshotMeta {
    const term = present(this.#state.log.termAt(logIndex), `term at ${String(logIndex)}`);
    return { logIndex, term, membership: this.membershipAt(logIndex) };
  }

  /**
   * Compacts the log up to `compactIndex` after a snapshot is durable. Retaining some entries below the snapshot's
   * index, up to `retainedBytesMax`, lets a slightly lagging follower catch up without a snapshot.
   */
  compact(snapshot: Snapshot, compactIndex: number, retainedBytesMax = Infinity): void {
    this.#state.log.compact(snapshot, compactIndex, retainedBytesMax);
    const firstRetained = this.#history.findLastIndex((item) => item.logIndex <= snapshot.meta.logIndex);
    this.#history = this.#history.slice(Math.max(firstRetained, 0));
  }

  status(): RaftNodeStatus {
    const state = this.#state;
    const { log } = state;
    return {
      raftId: state.id,
      role: state.role,
      leaderId: state.leaderId,
      term: state.term,
      commit: log.commit,
      applied: log.applied,
      lastIndex: log.lastIndex,
      firstIndex: log.firstIndex,
      transferee: state.transferee,
      membership: state.membership,
      followers: [...state.progress].map(([raftId, progress]) => ({
        raftId,
        match: progress.match,
        next: progress.next,
        state: progress.state,
        isRecentlyActive: progress.isActive,
        inflightCount: progress.inflights.count,
      })),
    };
  }
}
