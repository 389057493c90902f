interface TrackedNode {
  lastSeenMs: number;
  graceMs: number;
  /** The node has not reconnected to this leader yet. */
  isAwaited: boolean;
  /** Its session with this leader has ended. */
  isClosed?: boolean;
  readonly epoch: number | undefined;
}

const isReconnecting = (tracked: TrackedNode | undefined): boolean =>
  tracked?.isAwaited === true || tracked?.isClosed === true;

/** A node whose heartbeat timed out, with the epoch of that session. It may have opened a newer one since. */
export interface SilentNode {
  readonly nodeId: string;
  readonly epoch: number | undefined;
}

/** Heartbeats that may be missed before a node counts as down. */
const MISSED_MAX = 3;
/**
 * The time for nodes to reconnect after a failover. An agent looks for the new leader half a period after an
 * unacknowledged heartbeat, and then needs time to connect. It is extended while other nodes are reconnecting.
 */
const RETURN_PERIODS = 1.5;
const RETURN_EXTRA_MS = 1_000;
/** A longer gap between sweeps means that this process was stalled. */
export const STALL_MS = 500;
/** After a failover, each reconnect gives the missing nodes at least this much more time. */
const NEXT_RETURN_MS = 1_000;
/** The upper limit of those extensions. */
export const AWAIT_MAX_MS = 15_000;
/** The time for a slow host to replace and restart swarmd. */
const RESTART_MS = 60_000;

export const heartbeatTimeoutMs = (heartbeatMs: number): number => heartbeatMs * MISSED_MAX;
export const reconnectTimeoutMs = (heartbeatMs: number): number =>
  heartbeatMs * RETURN_PERIODS + RETURN_EXTRA_MS;

interface SweepOptions {
  /** The local node. */
  readonly own?: string;
  readonly isRestarting?: (nodeId: string) => boolean;
  /** The current grace period. It also applies to sessions that started with a shorter one. */
  readonly graceMs?: number;
}

/**
 * Heartbeat failure detector, driven by the monotonic time that callers pass in. It avoids three false positives:
 * - This process was stalled, so heartbeats are still waiting to be read.
 * - A new leader is busy registering many nodes.
 * - All nodes are silent, including the local agent. Then this host is overloaded, and no node could take over tasks
 * anyway. They return one by one, so this lasts for one more grace period.
 */
export class NodeLiveness {
  readonly #nodes = new Map<string, TrackedNode>();
  #lastSweepMs: number | undefined;
  #awaitEndMs = 0;
  #allSilentAtMs = -Infinity;

  /** Starts or renews tracking of a node, for the session with this epoch. */
  track(nodeId: string, nowMs: number, graceMs: number, epoch?: number): void {
    if (isReconnecting(this.#nodes.get(nodeId))) {
      this.#extendAwaited(nowMs);
    }
    this.#nodes.set(nodeId, { lastSeenMs: nowMs, graceMs, isAwaited: false, epoch });
  }

  /** Starts tracking a node that had a session with the previous leader. */
  awaitReconnect(nodeId: string, nowMs: number, graceMs: number, epoch?: number): void {
    this.#awaitEndMs = nowMs + AWAIT_MAX_MS;
    this.#nodes.set(nodeId, { lastSeenMs: nowMs, graceMs, isAwaited: true, epoch });
  }

  /**
   * Records a connection from a node that has no session with this leader yet. The node is alive, so it gets `graceMs` to open
   * the session: after an election all nodes reconnect at once, which is slow on busy hosts.
   */
  connected(nodeId: string, nowMs: number, graceMs: number): void {
    const tracked = this.#nodes.get(nodeId);
    if (tracked !== undefined) {
      this.#awaitUntil(tracked, nowMs + graceMs);
    }
  }

  #extendAwaited(nowMs: number): void {
    for (const tracked of this.#nodes.values()) {
      this.#awaitUntil(tracked, nowMs + NEXT_RETURN_MS);
    }
  }

  #awaitUntil(tracked: TrackedNode, untilMs: number): void {
    if (isReconnecting(tracked)) {
      tracked.graceMs = Math.max(tracked.graceMs, Math.min(untilMs, this.#awaitEndMs) - tracked.lastSeenMs);
    }
  }

  heartbeat(nodeId: string, nowMs: number): void {
    const tracked = this.#nodes.get(nodeId);
    if (tracked !== undefined) {
      tracked.lastSeenMs = nowMs;
    }
  }

  /** Records the end of a session. An agent that announced a restart gets a longer grace period. */
  closed(nodeId: string, isRestarted: boolean): void {
    const tracked = this.#nodes.get(nodeId);
    if (tracked !== undefined) {
      tracked.isClosed = true;
      tracked.graceMs = Math.max(tracked.graceMs, isRestarted ? RESTART_MS : 0);
    }
  }

  forget(nodeId: string): void {
    this.#nodes.delete(nodeId);
  }

  clear(): void {
    this.#nodes.clear();
    this.#lastSweepMs = undefined;
    this.#allSilentAtMs = -Infinity;
  }

  /** Returns the nodes whose grace period has expired, and stops tracking them. Call it several times per second. */
  takeSilent(nowMs: number, { own, isRestarting, graceMs = 0 }: SweepOptions = {}): SilentNode[] {
    const sinceMs = nowMs - (this.#lastSweepMs ?? nowMs);
    this.#lastSweepMs = nowMs;
    if (sinceMs > STALL_MS) {
      // After a long stall the agents have closed their sessions, and all reconnect as after an election.
      this.#awaitEndMs = nowMs + AWAIT_MAX_MS;
      for (const tracked of this.#nodes.values()) {
        tracked.lastSeenMs = Math.min(nowMs, tracked.lastSeenMs + sinceMs);
      }
    }
    const late = [...this.#nodes].filter(
      ([, { lastSeenMs, graceMs: ownMs, isAwaited }]) =>
        nowMs - lastSeenMs > (isAwaited ? ownMs : Math.max(ownMs, graceMs)),
    );
    if (late.length === 0) {
      return [];
    }
    if (own !== undefined && this.#nodes.has(own) && this.late(nowMs).length === this.size) {
      this.#allSilentAtMs = nowMs;
    }
    const isOverloaded = nowMs - this.#allSilentAtMs <= graceMs;
    const silent = late
      .filter(
        ([nodeId, { lastSeenMs }]) =>
          nowMs - lastSeenMs > RESTART_MS || !(isOverloaded || isRestarting?.(nodeId) === true),
      )
      .map(([nodeId, { epoch }]) => ({ nodeId, epoch }));
    silent.forEach(({ nodeId }) => this.#nodes.delete(nodeId));
    return silent;
  }

  has(nodeId: string): boolean {
    return this.#nodes.has(nodeId);
  }

  get size(): number {
    return this.#nodes.size;
  }

  /** Returns the nodes that have been silent for more than half of their grace period. */
  late(nowMs: number): string[] {
    return [...this.#nodes]
      .filter(([, { lastSeenMs, graceMs }]) => nowMs - lastSeenMs > graceMs / 2)
      .map(([nodeId]) => nodeId);
  }
}
