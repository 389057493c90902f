/**
 * Raft timing in production. The randomized election timeout is 0.5 to 1 s, so failover takes about a second, and an
 * election needs five missed heartbeats. The tick is half a heartbeat, which spreads the timeouts finely and makes
 * split votes rare.
 */
export const TICK_MS = 50;
export const HEARTBEAT_TICKS = 2;
export const ELECTION_TICKS = 10;

/**
 * Followers learn the commit index with the next entries, or after this idle time. Consecutive changes then cost one
 * round of messages each instead of two.
 */
export const COMMIT_BROADCAST_MS = 5;

/**
 * The maximum number of unacknowledged append messages per follower. A small window causes batching: proposals that
 * arrive while it is full share one message, one write and one response.
 */
export const INFLIGHT_MESSAGES_MAX = 8;

/** A follower probes the leader's port after this many ticks without a heartbeat. */
export const STALL_PROBE_TICKS = 5;
/** The longest extension of the election timeout for a leader that is stalled, but has not crashed. */
export const STALL_GRACE_TICKS = 30;

/** The main thread counts as hung after 30 s without a command. It acknowledges the status every few seconds. */
export const HUNG_TICKS = 600;
