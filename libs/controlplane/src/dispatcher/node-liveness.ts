/** How a node is watched: by its last sign of life, and from when silence counts. */
interface Watched {
  lastSeenMs: number;
  graceMs: number;
  /** It has not come to this leader yet. */
  isAwaited: boolean;
  readonly epoch: number | undefined;
}

/** A node that was heard too long ago, and the session that ended so: it may have opened another one meanwhile. */
export interface SilentNode {
  readonly nodeId: string;
  readonly epoch: number | undefined;
}

/** Heartbeats that may be missed before a node counts as down. */
const MISSED_MAX = 3;
/**
 * How long nodes may take to come back to a new leader: half a period after a heartbeat without an answer they look for
 * it, and then they need a moment. Longer while others are coming.
 */
const RETURN_PERIODS = 1.5;
const RETURN_EXTRA_MS = 1_000;
/** Looks at the nodes further apart than this mean that this process itself stood still in between. */
const STALL_MS = 500;
/** After a change of leader the nodes still missing get at least this much after each one that came. */
const NEXT_RETURN_MS = 1_000;
/** But no longer than this in all. */
const AWAIT_MAX_MS = 15_000;
/** What a host needs to exchange its swarmd, with room for a slow one. */
const RESTART_MS = 60_000;

export const timeInSilence = (heartbeatMs: number): number => heartbeatMs * MISSED_MAX;
export const timeToReturn = (heartbeatMs: number): number => heartbeatMs * RETURN_PERIODS + RETURN_EXTRA_MS;

interface Judging {
  /** The node of this very host. */
  readonly own?: string;
  readonly isRestarting?: (nodeId: string) => boolean;
  /** What every node has by now that has come to this leader, though its session began with less. */
  readonly graceMs?: number;
}

/**
 * Judges which nodes have fallen silent, by the monotonic time it is given. Three things are not a node's silence: that
 * this process did not run for a while (what the nodes said meanwhile still waits to be read), that a new leader is
 * busy taking many nodes back, one after another, and that nobody is heard at all, not even the agent of this very host: then
 * this host is too busy, and there would be no other node for the tasks anyway.
 */
export class NodeLiveness {
  readonly #nodes = new Map<string, Watched>();
  #lastLookMs: number | undefined;
  #awaitEndMs = 0;

  /** Begins or renews the watch of a node, in the session of this epoch. */
  seen(nodeId: string, nowMs: number, graceMs: number, epoch?: number): void {
    if (this.#nodes.get(nodeId)?.isAwaited === true) {
      this.#extendAwaited(nowMs);
    }
    this.#nodes.set(nodeId, { lastSeenMs: nowMs, graceMs, isAwaited: false, epoch });
  }

  /** Begins the watch of a node that had its session with the leader before. */
  awaitReturn(nodeId: string, nowMs: number, graceMs: number, epoch?: number): void {
    this.#awaitEndMs = nowMs + AWAIT_MAX_MS;
    this.#nodes.set(nodeId, { lastSeenMs: nowMs, graceMs, isAwaited: true, epoch });
  }

  /**
   * Records a connection from a node that has no session with this leader yet. The node is alive, so it gets `graceMs` to open
   * the session: after an election all nodes reconnect at once, which is slow on busy hosts.
   */
  connected(nodeId: string, nowMs: number, graceMs: number): void {
    const watched = this.#nodes.get(nodeId);
    if (watched !== undefined) {
      this.#awaitUntil(watched, nowMs + graceMs);
    }
  }

  #extendAwaited(nowMs: number): void {
    for (const watched of this.#nodes.values()) {
      this.#awaitUntil(watched, nowMs + NEXT_RETURN_MS);
    }
  }

  #awaitUntil(watched: Watched, untilMs: number): void {
    if (watched.isAwaited) {
      watched.graceMs = Math.max(watched.graceMs, Math.min(untilMs, this.#awaitEndMs) - watched.lastSeenMs);
    }
  }

  /** A heartbeat of a node that is watched. */
  beat(nodeId: string, nowMs: number): void {
    const watched = this.#nodes.get(nodeId);
    if (watched !== undefined) {
      watched.lastSeenMs = nowMs;
    }
  }

  /** Its session is over; an agent that is restarted has said that it is back in a moment. */
  closed(nodeId: string, isRestarted: boolean): void {
    const watched = this.#nodes.get(nodeId);
    if (watched !== undefined && isRestarted) {
      watched.graceMs = Math.max(watched.graceMs, RESTART_MS);
    }
  }

  forget(nodeId: string): void {
    this.#nodes.delete(nodeId);
  }

  clear(): void {
    this.#nodes.clear();
    this.#lastLookMs = undefined;
  }

  /**
   * The nodes whose grace is over; they are not watched any more. To be called several times a second. Those that restart
   * have longer.
   */
  takeSilent(nowMs: number, { own, isRestarting, graceMs = 0 }: Judging = {}): SilentNode[] {
    const sinceMs = nowMs - (this.#lastLookMs ?? nowMs);
    this.#lastLookMs = nowMs;
    if (sinceMs > STALL_MS) {
      for (const watched of this.#nodes.values()) {
        watched.lastSeenMs = Math.min(nowMs, watched.lastSeenMs + sinceMs);
      }
    }
    const late = [...this.#nodes].filter(
      ([, { lastSeenMs, graceMs: ownMs, isAwaited }]) =>
        nowMs - lastSeenMs > (isAwaited ? ownMs : Math.max(ownMs, graceMs)),
    );
    if (late.length === 0) {
      return [];
    }
    const isDeaf = own !== undefined && this.#nodes.has(own) && this.#hearsNobody(nowMs);
    const silent = late
      .filter(
        ([nodeId, { lastSeenMs }]) =>
          nowMs - lastSeenMs > RESTART_MS || !(isDeaf || isRestarting?.(nodeId) === true),
      )
      .map(([nodeId, { epoch }]) => ({ nodeId, epoch }));
    silent.forEach(({ nodeId }) => this.#nodes.delete(nodeId));
    return silent;
  }

  #hearsNobody(nowMs: number): boolean {
    return [...this.#nodes.values()].every(({ lastSeenMs, graceMs }) => nowMs - lastSeenMs > graceMs / 2);
  }
}
