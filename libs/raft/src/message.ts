import type { Entry } from './entry.ts';
import type { Snapshot } from './snapshot.ts';

/** AppendEntries: the entries after `prevLogIndex`, and the leader's commit index (paper, figure 2). */
export interface AppendBody {
  readonly type: 'append';
  readonly prevLogIndex: number;
  readonly prevLogTerm: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
}

/**
 * The response to an append or a snapshot. If accepted, `logIndex` is the last matching index. If rejected, it is the
 * rejected `prevLogIndex`, and the hint is the last entry at which the logs may match.
 */
export interface AppendReplyBody {
  readonly type: 'appendReply';
  readonly logIndex: number;
  readonly isRejected: boolean;
  readonly hintIndex: number;
  readonly hintTerm: number;
}

/** The leader's heartbeat. A non-zero `readRound` requests confirmation for ReadIndex (thesis, section 6.4). */
export interface HeartbeatBody {
  readonly type: 'heartbeat';
  readonly commit: number;
  readonly readRound: number;
}

export interface HeartbeatReplyBody {
  readonly type: 'heartbeatReply';
  readonly readRound: number;
}

/**
 * The sender's last committed entry. Election messages carry it because, without a leader, a node has no other way to
 * learn of a committed membership change. For example, a leader that demoted itself has a longer log than the remaining
 * voter, and would reject its vote requests forever.
 */
export interface CommitInfo {
  readonly commit: number;
  readonly commitTerm: number;
}

/** RequestVote. `isTransfer` marks a campaign for a leadership transfer, which overrides leases. */
export interface VoteBody extends CommitInfo {
  readonly type: 'vote' | 'preVote';
  readonly lastLogIndex: number;
  readonly lastLogTerm: number;
  readonly isTransfer: boolean;
}

export interface VoteReplyBody extends CommitInfo {
  readonly type: 'voteReply' | 'preVoteReply';
  readonly isRejected: boolean;
}

export interface SnapshotBody {
  readonly type: 'snapshot';
  readonly snapshot: Snapshot;
}

/** Tells the target of a leadership transfer to campaign immediately (thesis, section 3.10). */
export interface TimeoutNowBody {
  readonly type: 'timeoutNow';
}

/** Proposals that a follower forwards to the leader. */
export interface ForwardBody {
  readonly type: 'forward';
  readonly proposals: readonly Uint8Array[];
}

/** A follower's request for the index to apply before a linearizable read. `context` identifies the request. */
export interface ReadIndexBody {
  readonly type: 'readIndex';
  readonly context: number;
}

export interface ReadIndexReplyBody {
  readonly type: 'readIndexReply';
  readonly context: number;
  readonly logIndex: number;
}

export interface TransferBody {
  readonly type: 'transfer';
  readonly transferee: number;
}

export type MessageBody =
  | AppendBody
  | AppendReplyBody
  | HeartbeatBody
  | HeartbeatReplyBody
  | VoteBody
  | VoteReplyBody
  | SnapshotBody
  | TimeoutNowBody
  | ForwardBody
  | ReadIndexBody
  | ReadIndexReplyBody
  | TransferBody;

export interface Envelope {
  readonly from: number;
  readonly to: number;
  /** The sender's term, or 0 for requests that are independent of a term (forward, readIndex, transfer). */
  readonly term: number;
}

export type Message = MessageBody & Envelope;
export type MessageType = Message['type'];

/** A message whose `type` is one of `T`. */
export type MessageOf<T extends MessageType> = Extract<MessageBody, { type: T }> & Envelope;

/** Whether only a leader sends this type of message. */
export function isFromLeader(
  message: Message,
): message is MessageOf<'append'> | MessageOf<'heartbeat'> | MessageOf<'snapshot'> {
  return message.type === 'append' || message.type === 'heartbeat' || message.type === 'snapshot';
}
