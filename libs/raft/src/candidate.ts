import { NO_NODE } from './entry.ts';
import {
  becomeFollower,
  handleAppend,
  handleHeartbeat,
  handleSnapshot,
  type CampaignRequest,
} from './follower.ts';
import { becomeLeader } from './leader.ts';
import { allVoters } from './membership.ts';
import type { Message } from './message.ts';
import { voteResult, type VoteResult } from './quorum.ts';
import type { RaftState } from './raft-state.ts';

/** `transfer`: the leader requested this campaign, so it skips the pre-vote and overrides leases. */
export type CampaignKind = 'preVote' | 'vote' | 'transfer';

/** Starts an election or a pre-vote. */
export function campaign(state: RaftState, kind: CampaignKind): void {
  if (!state.canCampaign || state.log.hasUnappliedMembership) {
    // A committed but unapplied membership change may have removed this node from the voters.
    return;
  }
  if (kind === 'preVote') {
    becomePreCandidate(state);
  } else {
    becomeCandidate(state);
  }
  const type = kind === 'preVote' ? 'preVote' : 'vote';
  const term = kind === 'preVote' ? state.term + 1 : state.term;
  for (const voter of allVoters(state.membership)) {
    if (voter !== state.id) {
      const { lastIndex: lastLogIndex, lastTerm: lastLogTerm } = state.log;
      const isTransfer = kind === 'transfer';
      state.send(voter, { type, lastLogIndex, lastLogTerm, isTransfer, ...state.commitInfo }, term);
    }
  }
  if (kind === 'preVote') {
    // A pre-vote is not binding, so it counts immediately. A real self-vote must be durable first: see countOwnVote.
    countVote(state, state.id, true);
  }
}

function becomePreCandidate(state: RaftState): void {
  state.role = 'preCandidate';
  state.leaderId = NO_NODE;
  state.electionElapsed = 0;
  state.randomizeElectionTimeout();
  state.votes.clear();
}

function becomeCandidate(state: RaftState): void {
  state.reset(state.term + 1);
  state.role = 'candidate';
  state.vote = state.id;
}

/** Counts the self-vote once the hard state of `term` is durable. */
export function countOwnVote(state: RaftState, term: number): void {
  if (state.role === 'candidate' && state.term === term && state.vote === state.id) {
    countVote(state, state.id, true);
  }
}

function countVote(state: RaftState, from: number, isGranted: boolean): void {
  if (!state.votes.has(from)) {
    state.votes.set(from, isGranted);
  }
  switch (tally(state)) {
    case 'won':
      if (state.role === 'preCandidate') {
        campaign(state, 'vote');
      } else {
        becomeLeader(state);
      }
      break;
    case 'lost':
      becomeFollower(state, state.term, NO_NODE);
      break;
    case 'pending':
      break;
  }
}

function tally(state: RaftState): VoteResult {
  return voteResult(state.membership, state.votes);
}

/** Advances the election timer, and requests a new campaign on timeout. */
export function tickCandidate(state: RaftState): CampaignRequest {
  state.electionElapsed += 1;
  if (state.electionElapsed < state.electionTimeout) {
    return undefined;
  }
  state.electionElapsed = 0;
  return 'campaign';
}

/** Handles a message of the current term as a candidate or pre-candidate. */
export function stepCandidate(state: RaftState, message: Message): void {
  switch (message.type) {
    case 'append':
      becomeFollower(state, message.term, message.from);
      handleAppend(state, message);
      break;
    case 'heartbeat':
      becomeFollower(state, message.term, message.from);
      handleHeartbeat(state, message);
      break;
    case 'snapshot':
      becomeFollower(state, message.term, message.from);
      handleSnapshot(state, message);
      break;
    case 'voteReply':
    case 'preVoteReply':
      if ((message.type === 'preVoteReply') === (state.role === 'preCandidate')) {
        countVote(state, message.from, !message.isRejected);
      }
      break;
    case 'readIndexReply':
      state.readStates.push({ context: message.context, logIndex: message.logIndex });
      break;
    default:
      // Drop requests that need a leader.
      break;
  }
}
