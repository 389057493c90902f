import { NO_NODE } from './entry.ts';
import type { Message, MessageOf } from './message.ts';
import type { RaftState } from './raft-state.ts';

/** A campaign that a role's handler asks `step` to start. Returning it avoids an import cycle between the roles. */
export type CampaignRequest = 'campaign' | 'campaignForTransfer' | undefined;

/** Becomes a follower in `term`. `leaderId` may be {@link NO_NODE}. */
export function becomeFollower(state: RaftState, term: number, leaderId: number): void {
  state.reset(term);
  state.role = 'follower';
  state.leaderId = leaderId;
}

/** Advances the election timer, and requests a campaign on timeout (paper, section 5.2). */
export function tickFollower(state: RaftState): CampaignRequest {
  state.electionElapsed += 1;
  if (!state.canCampaign || state.electionElapsed < state.electionTimeout) {
    return undefined;
  }
  state.electionElapsed = 0;
  return 'campaign';
}

export function stepFollower(state: RaftState, message: Message): CampaignRequest {
  switch (message.type) {
    case 'append':
      followLeader(state, message.from);
      handleAppend(state, message);
      return undefined;
    case 'heartbeat':
      followLeader(state, message.from);
      handleHeartbeat(state, message);
      return undefined;
    case 'snapshot':
      followLeader(state, message.from);
      handleSnapshot(state, message);
      return undefined;
    case 'timeoutNow':
      return state.canCampaign ? 'campaignForTransfer' : undefined;
    case 'forward':
    case 'readIndex':
    case 'transfer':
      forwardToLeader(state, message);
      return undefined;
    case 'readIndexReply':
      state.readStates.push({ context: message.context, logIndex: message.logIndex });
      return undefined;
    default:
      // Ignore late responses to an earlier campaign or leadership.
      return undefined;
  }
}

function followLeader(state: RaftState, leaderId: number): void {
  state.electionElapsed = 0;
  state.leaderId = leaderId;
}

/** Forwards a local request to the leader. Without a leader it is dropped, and the client retries. */
function forwardToLeader(state: RaftState, message: MessageOf<'forward' | 'readIndex' | 'transfer'>): void {
  if (state.leaderId !== NO_NODE && message.from === state.id) {
    state.send(state.leaderId, message, 0);
  }
}

/** The receiver implementation of AppendEntries (paper, figure 2). */
export function handleAppend(state: RaftState, message: MessageOf<'append'>): void {
  const { log } = state;
  const { prevLogIndex, prevLogTerm, entries, from } = message;
  if (prevLogIndex < log.commit) {
    // A stale append. Reply with the commit index, so that the leader can advance its match index.
    reply(state, from, log.commit);
    return;
  }
  const matched = log.tryAppend(prevLogIndex, prevLogTerm, entries);
  if (matched !== undefined) {
    log.commitTo(Math.min(message.commit, matched));
    reply(state, from, matched);
    return;
  }
  const hint = log.findConflictByTerm(Math.min(prevLogIndex, log.lastIndex), prevLogTerm);
  state.send(from, {
    type: 'appendReply',
    logIndex: prevLogIndex,
    isRejected: true,
    hintIndex: hint.logIndex,
    hintTerm: hint.term,
  });
}

export function handleHeartbeat(state: RaftState, message: MessageOf<'heartbeat'>): void {
  // The leader caps `commit` at this follower's match index, so the entries are present.
  state.log.commitTo(Math.min(message.commit, state.log.lastIndex));
  state.send(message.from, { type: 'heartbeatReply', readRound: message.readRound });
}

/** The receiver implementation of InstallSnapshot (paper, section 7). */
export function handleSnapshot(state: RaftState, message: MessageOf<'snapshot'>): void {
  const { log } = state;
  const { meta } = message.snapshot;
  if (meta.logIndex > log.commit) {
    if (log.matches(meta.logIndex, meta.term)) {
      // The log already contains the snapshot's entries, so only fast-forward the commit index.
      log.commitTo(meta.logIndex);
    } else {
      // A new learner is not in the snapshot's membership yet. A later entry adds it.
      log.restore(message.snapshot);
      state.membership = meta.membership;
      reply(state, message.from, log.lastIndex);
      return;
    }
  }
  reply(state, message.from, log.commit);
}

function reply(state: RaftState, to: number, logIndex: number): void {
  state.send(to, { type: 'appendReply', logIndex, isRejected: false, hintIndex: 0, hintTerm: 0 });
}
