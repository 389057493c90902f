import { assert } from '@skep/kernel';

import { Inflights } from './inflights.ts';

/**
 * The replication state of a follower, as in etcd. `probe`: one message at a time, to find the last matching index.
 * `replicate`: pipelined appends. `snapshot`: paused until the snapshot is delivered or fails.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export interface ProgressLimits {
  readonly inflightMessagesMax: number;
  readonly inflightBytesMax: number;
}

/** The leader's view of one follower: nextIndex and matchIndex (paper, figure 2), and flow control. */
export class Progress {
  match = 0;
  next: number;
  state: ProgressState = 'probe';
  /** The highest commit index sent so far, to avoid redundant empty appends. */
  sentCommit = 0;
  pendingSnapshotIndex = 0;
  /** The follower has responded since the last quorum check. */
  isRecentlyActive = false;
  /** The result of the last quorum check. With {@link isRecentlyActive}, it gives a status that does not flap. */
  wasActive = true;
  /** A probe is in flight. Sending resumes on its response or the next heartbeat response. */
  isProbeSent = false;
  /** An empty append is due, to detect lost appends. */
  isProbeDue = false;
  readonly inflights: Inflights;

  constructor(next: number, limits: ProgressLimits) {
    this.next = next;
    this.inflights = new Inflights(limits.inflightMessagesMax, limits.inflightBytesMax);
  }

  /** Whether sending entries is throttled. */
  get isPaused(): boolean {
    switch (this.state) {
      case 'probe':
        return this.isProbeSent;
      case 'replicate':
        return this.inflights.isFull;
      case 'snapshot':
        return true;
    }
  }

  /** Whether the follower responded in this quorum check period or the previous one. */
  get isActive(): boolean {
    return this.isRecentlyActive || this.wasActive;
  }

  becomeProbe(): void {
    // After a snapshot, the follower's log reaches at least the snapshot's index.
    const after = this.state === 'snapshot' ? this.pendingSnapshotIndex : 0;
    this.#reset('probe');
    this.next = Math.max(this.match, after) + 1;
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.#reset('replicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(snapshotIndex: number): void {
    this.#reset('snapshot');
    this.pendingSnapshotIndex = snapshotIndex;
    this.next = snapshotIndex + 1;
    this.sentCommit = snapshotIndex;
  }

  #reset(state: ProgressState): void {
    this.state = state;
    this.isProbeSent = false;
    this.isProbeDue = false;
    this.pendingSnapshotIndex = 0;
    this.inflights.clear();
  }

  /** Advances the match index to `logIndex`. Returns false for a stale acknowledgement. */
  advanceMatch(logIndex: number): boolean {
    if (logIndex <= this.match) {
      return false;
    }
    this.match = logIndex;
    this.next = Math.max(this.next, logIndex + 1);
    return true;
  }

  /** Lowers the next index after a rejection. `hintIndex` is where the logs may match. Returns false if it is stale. */
  decrementNext(rejectedIndex: number, hintIndex: number): boolean {
    if (this.state === 'replicate') {
      if (rejectedIndex <= this.match) {
        return false;
      }
      this.next = this.match + 1;
      return true;
    }
    if (this.next - 1 !== rejectedIndex) {
      return false;
    }
    this.next = Math.max(Math.min(rejectedIndex, hintIndex + 1), this.match + 1);
    this.isProbeSent = false;
    return true;
  }

  /** Records an append of `count` entries up to `lastIndex`. */
  recordSent(count: number, lastIndex: number, sizeBytes: number): void {
    switch (this.state) {
      case 'replicate':
        if (count > 0) {
          this.next = lastIndex + 1;
          this.inflights.add(lastIndex, sizeBytes);
        }
        break;
      case 'probe':
        // Pause even after an empty probe: one response per round is enough.
        this.isProbeSent = true;
        break;
      case 'snapshot':
        assert(false, 'no append may be sent while a snapshot is on its way');
    }
    this.isProbeDue = false;
  }
}
