// Decides when the leader promotes a standby: after the loss of the primary, and for a drain.
import { errorMessage, isSwarmError } from '@skep/kernel';
import type { VolumeSet, VolumeSetProblem } from '@skep/model';
import { hasAutomaticFailover } from '@skep/model/task-lease';
import type { WriteTx } from '@skep/store';

import { expiryDelayMs } from '../../core/failover/leases.ts';
import { isAlive } from '../../core/tasks/slot.ts';
import { liveTasksOn, tasksOn } from '../copies/holds.ts';
import type { VolumeIndex } from '../copies/volume-index.ts';
import {
  candidatesOf,
  firstFitting,
  lastTransfer,
  startSetTransfer,
  type Candidate,
} from './set-transfers.ts';
import { copiesOfSet, isPrimaryHealthy, servicesOfSet, type SetReports } from './sets.ts';

/** A shorter fault causes no failover, even while no task runs. */
export const FAILOVER_DELAY_MS = 15_000;
const FAILOVER_RETRY_MS = 3_000;
const SWITCHOVER_RETRY_MS = 60_000;

export interface PromotionContext {
  readonly tx: WriteTx;
  readonly index: VolumeIndex;
  readonly reports: SetReports;
  readonly newId: () => string;
  /** For how long this leader has known a node as unreachable, in monotonic time. 0 for a reachable node. */
  readonly unreachableMs: (nodeId: string) => number;
}

/** Starts the failover of a set whose primary is unreachable. Returns why it waits for a user. */
export function failOver(context: PromotionContext, set: VolumeSet): VolumeSetProblem | undefined {
  const { tx, index, reports } = context;
  const { primaryId = '' } = set;
  const services = servicesOfSet(index, set);
  const silentMs = context.unreachableMs(primaryId);
  if (services.length === 0 || set.standbysWanted === 0 || silentMs < FAILOVER_DELAY_MS) {
    return undefined;
  }
  const all = candidatesOf(index, set, reports);
  const [newest] = all;
  if (newest === undefined) {
    return { code: 'noStandbyState' };
  }
  const { atMs: stateAtMs } = newest.snapshot;
  // A restored cluster state may not know of a later failover, and of the task that it started.
  const isInDoubt = copiesOfSet(tx, set).some(
    ({ expectedDataId, stale }) => expectedDataId !== undefined || stale,
  );
  // A task from before the label has no lease.
  const live = liveTasksOn(tx, primaryId, set.volumes);
  if (
    isInDoubt ||
    live.some(({ isLeased }) => isLeased !== true) ||
    !services.every(({ spec }) => hasAutomaticFailover(spec))
  ) {
    return { code: 'failoverManual', stateAtMs };
  }
  const idleMs = Math.min(silentMs, stoppedMs(tx, set) + expiryDelayMs('normal'));
  // A state of an earlier term lacks a restore or a selection, however young it is.
  const recent = all.filter(
    ({ snapshot }) => snapshot.term >= set.term && snapshot.ageMs - idleMs <= set.maxLagMs,
  );
  if (recent.length === 0) {
    return { code: 'failoverLag', stateAtMs };
  }
  // Fencing: a task is alive until its node, its lease or a user has confirmed its end.
  if (live.length > 0) {
    return undefined;
  }
  const detail = promote(context, set, { kind: 'failover', candidates: recent, retryMs: FAILOVER_RETRY_MS });
  return detail === undefined ? undefined : { code: 'promotionFailed', detail, stateAtMs };
}

/**
 * The time since a task last ran on the primary. The lag counts up to when the node went silent, or up to one normal lease
 * before that task ended, whichever is later: a task with an extended lease can write for much longer.
 */
function stoppedMs(tx: WriteTx, { primaryId = '', volumes }: VolumeSet): number {
  const ends = tasksOn(tx, primaryId, volumes).map((task) =>
    isAlive(task) ? tx.nowMs : (task.endedAtMs ?? task.updatedAtMs),
  );
  return Math.max(0, tx.nowMs - Math.max(0, ...ends));
}

/** Starts the switchover of a set whose primary is drained. */
export function leaveDrainedNode(context: PromotionContext, set: VolumeSet): VolumeSetProblem | undefined {
  const { tx, index, reports } = context;
  const isDrained = tx.get('node', set.primaryId ?? '')?.spec.availability === 'drain';
  if (!isDrained || !isPrimaryHealthy(index, set) || servicesOfSet(index, set).length === 0) {
    return undefined;
  }
  const candidates = candidatesOf(index, set, reports).filter(({ snapshot }) => snapshot.term <= set.term);
  const detail =
    candidates.length === 0
      ? undefined
      : promote(context, set, { kind: 'switchover', candidates, retryMs: SWITCHOVER_RETRY_MS });
  return detail === undefined ? undefined : { code: 'promotionFailed', detail };
}

interface Attempt {
  readonly kind: 'failover' | 'switchover';
  readonly candidates: readonly Candidate[];
  readonly retryMs: number;
}

/** Returns why no promotion has started, or why the last one has failed. */
function promote({ tx, newId }: PromotionContext, set: VolumeSet, attempt: Attempt): string | undefined {
  const { kind, candidates, retryMs } = attempt;
  const last = lastTransfer(tx, set, kind);
  const failed = last?.phase === 'completed' ? undefined : last;
  const sinceMs = Math.abs(tx.nowMs - (failed?.endedAtMs ?? -Infinity));
  if (failed !== undefined && sinceMs < retryMs) {
    return failed.error ?? 'cancelled by a user';
  }
  const hasJustFailed = ({ id }: { readonly id: string }): number =>
    Number(id === failed?.toNodeId && sinceMs < 10 * retryMs);
  const nodes = candidates.map(({ node }) => node).sort((a, b) => hasJustFailed(a) - hasJustFailed(b));
  try {
    const { id: toNodeId } = firstFitting(tx, set, copiesOfSet(tx, set), nodes);
    startSetTransfer(tx, set, { id: newId(), kind, isAutomatic: true, toNodeId });
    return undefined;
  } catch (error) {
    if (!isSwarmError(error)) {
      throw error;
    }
    return errorMessage(error);
  }
}
