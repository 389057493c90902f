import type { RaftConfig } from './config.ts';
import { NO_NODE, type HardState } from './entry.ts';
import { isVoter, type Membership } from './membership.ts';
import type { CommitInfo, Message, MessageBody } from './message.ts';
import type { Progress } from './progress.ts';
import type { RaftLog } from './raft-log.ts';
import { ReadIndexQueue, type ReadState } from './read-index.ts';

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

/** The mutable state of one node, shared by the role handlers. It is private to this package. */
export class RaftState {
  readonly config: RaftConfig;
  readonly log: RaftLog;

  term: number;
  vote: number;
  role: Role = 'follower';
  leaderId = NO_NODE;
  membership: Membership;

  /** Ticks since the last message from the leader or, on the leader, since the last quorum check. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  electionTimeout = 0;

  /** The votes received in the current election. */
  readonly votes = new Map<number, boolean>();

  // Leader only; empty otherwise.
  readonly progress = new Map<number, Progress>();
  readonly reads = new ReadIndexQueue();
  transferee = NO_NODE;
  /** Membership changes are rejected until this index is applied. */
  pendingMembershipIndex = 0;
  uncommittedBytes = 0;
  /** Ticks since this node became the leader. This is the lease's clock. */
  leaderTicks = 0;
  /** The lease's expiry. See lease.ts. */
  leaseUntilTick = 0;
  /** A leadership transfer was started, which invalidates the lease for the rest of this term. */
  hasForfeitedLease = false;
  /** The next `Ready` must check for entries or commit updates to send. */
  isReplicationDue = false;
  /** The commit index must be sent even without entries to piggyback on. */
  isCommitBroadcastDue = false;

  /** The last persisted term. Responses that depend only on the term need not wait for a write. */
  durableTerm: number;
  readStates: ReadState[] = [];
  /** Remaining ticks after a restart in which vote requests are ignored, because a leader may still hold a lease. */
  quietTicks: number;
  /** The host has disabled campaigns. */
  isCampaignDisabled = false;
  /** Delivery of committed entries is paused. */
  isApplyPaused = false;
  /** Messages that may be sent in parallel with the write, and those that must wait for it. */
  outbox: Message[] = [];
  outboxAfterWrite: Message[] = [];

  constructor(options: { config: RaftConfig; log: RaftLog; hardState: HardState; membership: Membership }) {
    this.config = options.config;
    this.log = options.log;
    this.term = options.hardState.term;
    this.vote = options.hardState.vote;
    this.membership = options.membership;
    this.durableTerm = options.hardState.term;
    const mayHaveGrantedLease = options.config.readMode === 'lease' && options.hardState.term > 0;
    this.quietTicks = mayHaveGrantedLease ? options.config.electionTicks : 0;
  }

  get id(): number {
    return this.config.raftId;
  }

  /** Whether this node is a voter, has no pending snapshot, and is allowed to campaign by its host. */
  get canCampaign(): boolean {
    return isVoter(this.membership, this.id) && !this.log.hasPendingSnapshot && !this.isCampaignDisabled;
  }

  /** Resets the volatile state for a new term or role. */
  reset(term: number): void {
    if (term !== this.term) {
      this.term = term;
      this.vote = NO_NODE;
    }
    this.leaderId = NO_NODE;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.randomizeElectionTimeout();
    this.votes.clear();
    this.progress.clear();
    this.reads.clear();
    this.transferee = NO_NODE;
    this.pendingMembershipIndex = 0;
    this.uncommittedBytes = 0;
    this.isReplicationDue = false;
    this.isCommitBroadcastDue = false;
    this.leaderTicks = 0;
    this.leaseUntilTick = 0;
    this.hasForfeitedLease = false;
  }

  /** Randomizes the timeout in [electionTicks, 2 * electionTicks) to avoid split votes (paper, section 5.2). */
  randomizeElectionTimeout(): void {
    const { electionTicks, random } = this.config;
    this.electionTimeout = electionTicks + random.nextInt(electionTicks);
  }

  /** The last committed entry, for election messages. */
  get commitInfo(): CommitInfo {
    const { commit } = this.log;
    return { commit, commitTerm: this.log.termAt(commit) ?? 0 };
  }

  /**
   * Adopts another member's commit index if the local entry there has the same term. By the Log Matching Property, it
   * and all earlier entries are the same (paper, figure 3).
   */
  learnCommit(info: CommitInfo): void {
    if (this.role !== 'leader' && info.commitTerm > 0 && this.log.matches(info.commit, info.commitTerm)) {
      this.log.commitTo(info.commit);
    }
  }

  /** Queues a message. `term` defaults to the current term. */
  send(to: number, body: MessageBody, term = this.term): void {
    const message: Message = { ...body, from: this.id, to, term };
    const queue = this.#maySendBeforeWrite(body) ? this.outbox : this.outboxAfterWrite;
    queue.push(message);
  }

  /**
   * Whether a message depends only on durable state. A leader's term and vote were durable before it won, so it sends
   * entries in parallel with its own write (thesis, section 10.2.1).
   */
  #maySendBeforeWrite(body: MessageBody): boolean {
    switch (body.type) {
      case 'append':
      case 'heartbeat':
      case 'snapshot':
      case 'timeoutNow':
      case 'preVote':
      case 'preVoteReply':
      case 'forward':
      case 'readIndex':
      case 'readIndexReply':
      case 'transfer':
        return true;
      case 'heartbeatReply':
        return this.durableTerm === this.term;
      case 'vote':
      case 'voteReply':
      case 'appendReply':
        return false;
    }
  }
}
