import type { RaftState } from './raft-state.ts';

/**
 * Lease-based reads (thesis, section 6.4.1). A follower that acknowledges a heartbeat ignores vote requests for
 * `electionTicks` of its own clock, so no other node can be elected in that time. The lease starts when the heartbeat
 * is sent, not when the responses arrive.
 * This is safe only if no clock runs more than 10% faster than another, and the host calls `tick` for all elapsed time,
 * even after a pause. `readIndex` is therefore the default.
 */
const CLOCK_DRIFT_MAX = 0.1;

/** The lease is one tick shorter than the election timeout, because a follower may tick right after the heartbeat. */
function leaseTicks(electionTicks: number): number {
  return Math.floor((electionTicks - 1) * (1 - CLOCK_DRIFT_MAX));
}

/** Extends the lease after a quorum has acknowledged the heartbeat sent at `sentTick`. */
export function extendLease(state: RaftState, sentTick: number): void {
  state.leaseUntilTick = Math.max(state.leaseUntilTick, sentTick + leaseTicks(state.config.electionTicks));
}

export function holdsLease(state: RaftState): boolean {
  return (
    state.config.readMode === 'lease' && !state.hasForfeitedLease && state.leaderTicks < state.leaseUntilTick
  );
}
