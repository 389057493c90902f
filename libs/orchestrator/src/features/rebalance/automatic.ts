import type { Node, Service } from '@skep/model';
import {
  REBALANCE_DEFAULTS,
  REBALANCE_MOVES_MAX,
  type PlannedMove,
  type RebalanceState,
} from '@skep/model/rebalance';
import type { ReadTx } from '@skep/store';

import { planRebalance } from './plan.ts';

const HOUR_MS = 3_600_000;

/** After this many consecutive failed moves, only a manual rebalance or a new spec moves the service again. */
const FAILURES_MAX = 3;

const INITIAL: RebalanceState = { settings: REBALANCE_DEFAULTS, startedAtMs: [], failures: [] };

export const rebalanceStateOf = (tx: ReadTx): RebalanceState => tx.list('cluster')[0]?.rebalance ?? INITIAL;

/** Returns the start times that still count against the hourly budget. */
export const recentStarts = ({ startedAtMs }: RebalanceState, nowMs: number): number[] =>
  startedAtMs.filter((atMs) => nowMs - atMs < HOUR_MS);

/** Every change of a node restarts the wait: a join, a return, an activation, a new label or a new condition. */
export const isStable = (node: Node, { settings }: RebalanceState, nowMs: number): boolean =>
  nowMs - Math.max(node.updatedAtMs, node.status.sinceMs ?? 0) >= settings.stableMs;

/** Returns the failure records that block automatic moves. The backoff is one hour per failure. */
export function blockingFailures(
  tx: ReadTx,
  state: RebalanceState,
  nowMs: number,
): RebalanceState['failures'] {
  return state.failures.filter(
    ({ serviceId, specVersion, count, atMs }) =>
      tx.get('service', serviceId)?.specVersion === specVersion &&
      (count >= FAILURES_MAX || nowMs - atMs < count * HOUR_MS),
  );
}

/** Identifies the inputs of {@link planAutomatic}. While it is unchanged, so is the plan. */
export function automaticInputKey(tx: ReadTx, nowMs: number): string {
  const state = rebalanceStateOf(tx);
  return [
    tx.logIndex,
    recentStarts(state, nowMs).length,
    blockingFailures(tx, state, nowMs).length,
    tx.list('node').filter((node) => isStable(node, state, nowMs)).length,
  ].join();
}

/** Returns the moves that the automatic mode may start now. */
export function planAutomatic(tx: ReadTx, nowMs: number): readonly PlannedMove[] {
  const state = rebalanceStateOf(tx);
  const budget = state.settings.maxPerHour - recentStarts(state, nowMs).length;
  const isRecovering = tx.list('cluster')[0]?.recovery !== undefined;
  const isBusy = state.run?.state === 'running';
  if (!state.settings.isAutomatic || isBusy || budget <= 0 || isRecovering) {
    return [];
  }
  const blocked = new Set(blockingFailures(tx, state, nowMs).map(({ serviceId }) => serviceId));
  return planRebalance(tx, {
    isSelected: ({ id }: Service) => !blocked.has(id),
    isTarget: (node) => isStable(node, state, nowMs),
    movesMax: Math.min(budget, REBALANCE_MOVES_MAX),
  }).moves;
}
