import { present } from '@skep/kernel';

import { entrySizeBytes } from './entry.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';

/** Sends each follower its missing entries. Runs once per `Ready`, which batches proposals and acknowledgements. */
export function replicate(state: RaftState): void {
  const shouldSendCommit = state.isCommitBroadcastDue || !state.config.piggybackCommit;
  state.isReplicationDue = false;
  state.isCommitBroadcastDue = false;
  for (const [raftId, progress] of state.progress) {
    if (raftId !== state.id) {
      sendPending(state, raftId, progress, shouldSendCommit);
    }
  }
}

function sendPending(state: RaftState, raftId: number, progress: Progress, shouldSendCommit: boolean): void {
  while (!progress.isPaused && progress.next <= state.log.lastIndex) {
    if (!sendAppend(state, raftId, progress, state.config.messageBytesMax)) {
      return;
    }
  }
  // An empty append carries the commit index or probes for lost appends. While appends are in flight, the commit index
  // waits: under load it is then piggybacked on the next entries.
  const hasInflights = progress.inflights.count > 0;
  const isBehind = progress.sentCommit < Math.min(state.log.commit, progress.next - 1);
  const hasCommitUpdate = shouldSendCommit && !hasInflights && isBehind;
  const mayProbe = progress.state === 'replicate' || !progress.isPaused;
  if ((hasCommitUpdate || progress.isProbeDue) && mayProbe && progress.state !== 'snapshot') {
    sendAppend(state, raftId, progress, 0);
  }
}

/** Sends one append of at most `limitBytes`, or a snapshot if the entries are compacted. */
function sendAppend(state: RaftState, raftId: number, progress: Progress, limitBytes: number): boolean {
  const { log } = state;
  const prevLogIndex = progress.next - 1;
  const prevLogTerm = log.termAt(prevLogIndex);
  if (prevLogTerm === undefined) {
    return sendSnapshot(state, raftId, progress);
  }
  const hasEntries = limitBytes > 0 && progress.next <= log.lastIndex;
  const entries = hasEntries ? log.slice(progress.next, log.lastIndex, limitBytes) : [];
  state.send(raftId, { type: 'append', prevLogIndex, prevLogTerm, entries, commit: log.commit });
  const lastIndex = prevLogIndex + entries.length;
  progress.recordSent(
    entries.length,
    lastIndex,
    entries.reduce((sum, entry) => sum + entrySizeBytes(entry), 0),
  );
  progress.sentCommit = Math.min(log.commit, lastIndex);
  return true;
}

function sendSnapshot(state: RaftState, raftId: number, progress: Progress): boolean {
  if (!progress.isRecentlyActive) {
    // Do not send a snapshot to a follower that does not respond to heartbeats.
    return false;
  }
  const snapshot = present(state.log.snapshot, 'snapshot of a compacted log');
  progress.becomeSnapshot(snapshot.meta.logIndex);
  state.send(raftId, { type: 'snapshot', snapshot });
  return false;
}

/** Handles an acknowledgement up to `logIndex`. Returns false if it is stale. */
export function handleAck(state: RaftState, progress: Progress, logIndex: number): boolean {
  // A probe response ends probing even if it does not advance the match index.
  const isProbeReply = progress.state === 'probe' && progress.match === logIndex;
  if (!progress.advanceMatch(logIndex) && !isProbeReply) {
    return false;
  }
  switch (progress.state) {
    case 'probe':
      progress.becomeReplicate();
      break;
    case 'snapshot':
      // The follower has caught up to the start of the log, through the snapshot or otherwise.
      if (progress.match + 1 >= state.log.firstIndex) {
        progress.becomeProbe();
        progress.becomeReplicate();
      }
      break;
    case 'replicate':
      progress.inflights.release(logIndex);
      break;
  }
  return true;
}

/** Leaves the snapshot state. Probes from the snapshot's index if it was delivered, or else from the match index. */
export function finishSnapshot(progress: Progress, hasArrived: boolean): void {
  if (!hasArrived) {
    progress.pendingSnapshotIndex = 0;
  }
  progress.becomeProbe();
  // Wait for the follower's response, or the next heartbeat response, before the next append.
  progress.isProbeSent = true;
}
