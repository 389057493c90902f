import { assert } from '@skep/kernel';

import { campaign, stepCandidate, tickCandidate } from './candidate.ts';
import { NO_NODE } from './entry.ts';
import { becomeFollower, stepFollower, tickFollower, type CampaignRequest } from './follower.ts';
import { stepLeader, tickLeader } from './leader.ts';
import { isFromLeader, type Message, type MessageOf } from './message.ts';
import type { RaftState } from './raft-state.ts';

/** Advances the logical clock by one tick. */
export function tick(state: RaftState): void {
  state.quietTicks = Math.max(0, state.quietTicks - 1);
  switch (state.role) {
    case 'leader':
      tickLeader(state);
      break;
    case 'follower':
      startRequestedCampaign(state, tickFollower(state));
      break;
    case 'preCandidate':
    case 'candidate':
      startRequestedCampaign(state, tickCandidate(state));
      break;
  }
}

/** Starts an election, with a pre-vote if that is enabled. */
export function startCampaign(state: RaftState): void {
  if (state.role !== 'leader') {
    campaign(state, state.config.usePreVote ? 'preVote' : 'vote');
  }
}

function startRequestedCampaign(state: RaftState, request: CampaignRequest): void {
  if (request === 'campaign') {
    startCampaign(state);
  } else if (request === 'campaignForTransfer') {
    campaign(state, 'transfer');
  }
}

/** Handles a message from another member, or a local request whose `from` is this node. */
export function step(state: RaftState, message: Message): void {
  assert(message.to === state.id, `a message for ${String(message.to)} reached ${String(state.id)}`);
  if ('commitTerm' in message) {
    state.learnCommit(message);
    abortStaleCampaign(state);
  }
  if (message.term > state.term && !handleHigherTerm(state, message)) {
    return;
  }
  if (message.term < state.term && isBoundToTerm(message)) {
    handleStaleTerm(state, message);
    return;
  }
  if (message.type === 'vote' || message.type === 'preVote') {
    handleVote(state, message);
    return;
  }
  switch (state.role) {
    case 'leader':
      stepLeader(state, message);
      break;
    case 'follower':
      startRequestedCampaign(state, stepFollower(state, message));
      break;
    case 'preCandidate':
    case 'candidate':
      stepCandidate(state, message);
      break;
  }
}

/** Aborts a campaign on a membership change: an election must not start in one configuration and end in another. */
export function abortStaleCampaign(state: RaftState): void {
  const isCampaigning = state.role === 'candidate' || state.role === 'preCandidate';
  if (isCampaigning && (state.log.hasUnappliedMembership || !state.canCampaign)) {
    becomeFollower(state, state.term, NO_NODE);
  }
}

/** Requests have term 0, because they are for any current leader. */
function isBoundToTerm(message: Message): boolean {
  return message.term !== 0;
}

/** Handles a message with a higher term (paper, section 5.1). Returns false if it must be ignored. */
function handleHigherTerm(state: RaftState, message: Message): boolean {
  if (message.type === 'vote' || message.type === 'preVote') {
    const hasLease =
      state.config.useCheckQuorum &&
      state.leaderId !== NO_NODE &&
      state.electionElapsed < state.config.electionTicks;
    if ((hasLease || state.quietTicks > 0) && !message.isTransfer) {
      // A removed or partitioned member must not disrupt an active leader (thesis, section 4.2.3).
      return false;
    }
  }
  if (message.type === 'preVote') {
    // A pre-vote never changes the term.
    return true;
  }
  if (message.type === 'preVoteReply' && !message.isRejected) {
    // A granted pre-vote carries the future term, which starts only with the real election.
    return true;
  }
  becomeFollower(state, message.term, isFromLeader(message) ? message.from : NO_NODE);
  return true;
}

/** Drops a message with a stale term, but responds if the sender needs to learn the current term. */
function handleStaleTerm(state: RaftState, message: Message): void {
  const { useCheckQuorum, usePreVote } = state.config;
  if (isFromLeader(message) && (useCheckQuorum || usePreVote)) {
    // Leases make the others ignore this node's vote requests, so only this response can update the leader's term.
    state.send(message.from, {
      type: 'appendReply',
      logIndex: 0,
      isRejected: false,
      hintIndex: 0,
      hintTerm: 0,
    });
  } else if (message.type === 'preVote' || message.type === 'vote') {
    // Send a stale candidate the current term and commit index.
    const type = message.type === 'preVote' ? 'preVoteReply' : 'voteReply';
    state.send(message.from, { type, isRejected: true, ...state.commitInfo });
  }
}

/** Handles RequestVote (paper, figure 2). Learners also vote, because they may have been promoted. */
function handleVote(state: RaftState, message: MessageOf<'vote' | 'preVote'>): void {
  const isPreVote = message.type === 'preVote';
  const canVote =
    state.vote === message.from ||
    (state.vote === NO_NODE && state.leaderId === NO_NODE) ||
    (isPreVote && message.term > state.term);
  const isUpToDate = state.log.isUpToDate(message.lastLogIndex, message.lastLogTerm);
  const type = isPreVote ? 'preVoteReply' : 'voteReply';
  if (!canVote || !isUpToDate) {
    state.send(message.from, { type, isRejected: true, ...state.commitInfo });
    return;
  }
  if (!isPreVote) {
    state.electionElapsed = 0;
    state.vote = message.from;
  }
  state.send(message.from, { type, isRejected: false, ...state.commitInfo }, message.term);
}
