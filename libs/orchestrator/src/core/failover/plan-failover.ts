import type { FailoverSettings, Node } from '@skep/model';

/** Fewer silent nodes are never held, so that a small cluster survives the loss of two nodes. */
const HOLD_NODES_MIN = 3;
/** Nodes that go down, or return, within this time do so together. */
const TOGETHER_MS = 15_000;
/** After a hold has expired, one node fails over in each interval. */
const RELEASE_INTERVAL_MS = 10_000;

/** The stages of a node's failover, in order. Only a new session returns a node to `ready`. */
export type FailoverStage = 'ready' | 'disconnected' | 'held' | 'down';

export function failoverStageOf({ status }: Node): FailoverStage {
  if (status.state === 'ready' || status.state === 'disconnected') {
    return status.state;
  }
  return status.isHeld === true ? 'held' : 'down';
}

/** A node whose heartbeat has timed out. */
export interface Absence {
  readonly nodeId: string;
  readonly stage: FailoverStage;
  readonly sinceMs: number;
  /** When it reached the stage `down`. */
  readonly downAtMs?: number | undefined;
  /** Another node has reached it within the heartbeat timeout. */
  readonly isReachedByPeers: boolean;
}

/** The times of a hold in progress. */
export interface Hold {
  readonly sinceMs: number;
  /** When most nodes were last silent. */
  readonly confirmedAtMs: number;
  readonly releasedAtMs: number;
}

/** All times are monotonic. */
export interface FailoverInput {
  readonly absences: readonly Absence[];
  /** The nodes whose heartbeat has not timed out, and how many of them have just missed one. */
  readonly present: { readonly total: number; readonly late: number };
  readonly settings: Pick<FailoverSettings, 'disconnectTimeoutMs' | 'holdTimeoutMs'>;
  readonly hold: Hold | undefined;
  readonly nowMs: number;
}

export interface FailoverPlan {
  readonly changes: readonly { readonly nodeId: string; readonly stage: FailoverStage }[];
  readonly hold: Hold | undefined;
  readonly counts: { readonly silent: number; readonly total: number };
}

/**
 * Decides the next stage of each absent node. A node that its peers reach is only disconnected. When most nodes are
 * silent, the fault is more likely near the leader, so they are held instead of being failed over.
 */
export function planFailover(input: FailoverInput): FailoverPlan {
  const { absences, present, settings, nowMs } = input;
  const sinceMs = input.hold?.sinceMs ?? nowMs;
  const recent = absences.filter(({ downAtMs = nowMs }) => downAtMs >= sinceMs - TOGETHER_MS).length;
  const counts = { silent: recent + present.late, total: recent + present.total };
  const isMassSilence =
    settings.holdTimeoutMs > 0 && counts.silent >= HOLD_NODES_MIN && counts.silent * 2 > counts.total;
  const changes = absences.flatMap((absence) => {
    const isAlive = absence.isReachedByPeers && nowMs - absence.sinceMs < settings.disconnectTimeoutMs;
    const stage: FailoverStage = isAlive ? 'disconnected' : isMassSilence ? 'held' : 'down';
    const isOpen = absence.stage === 'ready' || absence.stage === 'disconnected';
    return isOpen && stage !== absence.stage ? [{ nodeId: absence.nodeId, stage }] : [];
  });
  const held = absences.filter(({ stage }) => stage === 'held');
  if (held.length === 0) {
    return { changes, hold: undefined, counts };
  }
  const { confirmedAtMs = nowMs, releasedAtMs = -Infinity } = input.hold ?? {};
  const hold = { sinceMs, confirmedAtMs: isMassSilence ? nowMs : confirmedAtMs, releasedAtMs };
  const released = held.slice(0, releaseCount(hold, input));
  return {
    changes: [...changes, ...released.map(({ nodeId }) => ({ nodeId, stage: 'down' as const }))],
    hold: released.length === 0 ? hold : { ...hold, releasedAtMs: nowMs },
    counts,
  };
}

function releaseCount(hold: Hold, { settings, nowMs }: FailoverInput): number {
  // The others have returned, so the nodes that are still silent have really failed.
  if (nowMs - hold.confirmedAtMs >= TOGETHER_MS) {
    return Infinity;
  }
  const isDue =
    nowMs - hold.sinceMs >= settings.holdTimeoutMs && nowMs - hold.releasedAtMs >= RELEASE_INTERVAL_MS;
  return isDue && hold.confirmedAtMs === nowMs ? 1 : 0;
}
